// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import java.io.PrintWriter;
import java.io.Writer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Checks the commands and options of the first version, because scripts use them. */
@Tag("tools")
class CommandNamesTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-h -V",
                "--help --version",
                "demo -h -V",
                "demo --help --version",
                "demo --break --url redis://host --workers 5 --seconds 12",
                "demo --picture demo.svg",
                "demo --backend redis",
                "demo --backend redisson",
                "demo --backend redlock",
                "demo --backend postgresql",
                "tck -h -V",
                "tck --help --version",
                "tck redis://host --classpath . --rules ACQ,REL-2 --slow 2 --markdown report.md --html report.html",
                "quorum -h -V",
                "quorum --help --version",
                "quorum status -h -V",
                "quorum status --help --version",
                "quorum status redlock://a,b,c",
                "quorum init -h -V",
                "quorum init --help --version",
                "quorum init redlock://a,b,c",
                "run -h -V",
                "run -n -v -u redis://host -t 30s -E 0 --hold-at-least 1m name command",
                "run --no-wait --verbose --url redis://host --ttl 30 --conflict-exit-code 1 name command --help",
                "run -w 10s name command -x",
                "run --wait 0.5 name command",
                "ls -h -V",
                "ls --json --url redis://host",
                "ls -v -u redis://host name",
                "release -h -V",
                "release --force -u redis://host name"
            })
    void everyCommandTakesItsOptions(String arguments) {
        assertThatNoException().isThrownBy(() -> Main.commandLine().parseArgs(arguments.split(" ")));
    }

    @ParameterizedTest
    @CsvSource({
        "--help, 0",
        "--no-such-option, 2",
        "demo --url redis://127.0.0.1:1, 1",
        "demo --url no-url, 2",
        "tck memory:codes --rules ACQ-1, 0",
        "tck memory:codes --rules STO-1, 1",
        "tck redis://127.0.0.1:1, 2",
        "quorum init redlock:memory:a;memory:b;memory:c, 0",
        "'quorum status redlock://127.0.0.1:1,127.0.0.1:1,127.0.0.1:1', 1",
        "quorum status redis://127.0.0.1:1, 2",
    })
    void theExitCodeTellsAScriptTheOutcome(String arguments, int exitCode) {
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        CommandLine line = Main.commandLine().setOut(nowhere).setErr(nowhere);

        assertThat(line.execute(arguments.split(" "))).isEqualTo(exitCode);
    }
}
