// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("tools")
class HelpTest {

    @ParameterizedTest
    @ValueSource(strings = {"", "run ", "ls ", "release ", "quorum ", "quorum init ", "quorum status "})
    void eachCommandPrintsItsHelpAndTheVersion(String command) {
        assertThat(printed(command + "--help")).contains("polylock " + command).isEqualTo(printed(command + "-h"));
        assertThat(printed(command + "--version"))
                .startsWith("polylock ")
                .hasLineCount(1)
                .isEqualTo(printed(command + "-V"));
    }

    private static String printed(String arguments) {
        StringWriter out = new StringWriter();
        assertThat(LockCommands.commandLine().setOut(new PrintWriter(out, true)).execute(arguments.split(" ")))
                .isZero();
        return out.toString();
    }
}
