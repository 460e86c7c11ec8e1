// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("tools")
class DemoFilesTest {

    private DemoFiles files;

    @BeforeEach
    void create() throws IOException {
        files = DemoFiles.create();
    }

    @AfterEach
    void delete() {
        files.delete();
    }

    @Test
    void theLedgerRejectsAnOlderTokenAndReturnsTheNewerOne() throws IOException {
        assertThat(files.appendToLedger(10, "first")).isEmpty();
        assertThat(files.appendToLedger(12, "second")).isEmpty();
        assertThat(files.appendToLedger(11, "late")).isEqualTo(OptionalLong.of(12));
        assertThat(files.appendToLedger(12, "second again")).isEmpty();
        assertThat(Files.readAllLines(files.directory().resolve("ledger")))
                .containsExactly("10 first", "12 second", "12 second again");
    }

    @Test
    void theCounterStartsAtZeroAndLosesAnUpdateOfTwoThatReadTheSame() throws IOException {
        long first = files.readCounter();
        long second = files.readCounter();

        files.writeCounter(first + 1);
        files.writeCounter(second + 1);

        assertThat(first).isZero();
        assertThat(files.readCounter()).isEqualTo(1);
    }
}
