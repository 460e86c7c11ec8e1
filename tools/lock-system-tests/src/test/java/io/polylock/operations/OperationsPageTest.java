// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class OperationsPageTest {

    @Test
    void theTableOfThePageHasTheExpectedResultsOfAllRows() throws IOException {
        List<String> page =
                Files.readAllLines(Path.of(System.getProperty("polylock.root"), "docs", "development", "failovers.md"));
        int headerLines = 3;

        assertThat(page.stream()
                        .skip(page.indexOf("<!-- operations -->") + headerLines)
                        .takeWhile(line -> line.startsWith("|")))
                .containsExactlyElementsOf(
                        Rows.all().map(Row::tableLine).distinct().toList());
    }
}
