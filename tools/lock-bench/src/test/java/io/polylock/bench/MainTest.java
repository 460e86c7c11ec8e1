// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Tag("tools")
class MainTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-h -V",
                "--help --version",
                "--stores redis,postgresql,quorum --url redis=redis://host --out results --rounds 2 --quick",
                "--workloads cost --stores postgresql"
            })
    void everyOptionOfTheFirstVersionIsTaken(String arguments) {
        CommandLine line = new CommandLine(new Main()).setCaseInsensitiveEnumValuesAllowed(true);

        assertThatNoException().isThrownBy(() -> line.parseArgs(arguments.split(" ")));
    }

    @Test
    void anUnknownCandidateIsRefusedWithTheNames() {
        StringWriter errors = new StringWriter();

        int exitCode =
                new CommandLine(new Main()).setErr(new PrintWriter(errors)).execute("--candidates", "polylock,rlok");

        assertThat(exitCode).isEqualTo(2);
        assertThat(errors.toString()).contains("no candidate begins with 'rlok'", "RLOCK");
    }
}
