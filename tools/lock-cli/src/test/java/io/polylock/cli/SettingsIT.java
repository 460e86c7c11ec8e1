// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.ManagerOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the system properties and environment variables of the first version in a new JVM. */
@Tag("tools")
class SettingsIT {

    private static final String ESCAPE = "\033";

    /** Prints the label by which other processes see this one. */
    static final class Label {

        public static void main(String[] arguments) {
            System.out.println(ManagerOptions.DEFAULTS.label());
        }
    }

    @Test
    void theLabelOfAProcessBeginsWithItsHostName() throws IOException {
        assertThat(printed(Map.of("HOSTNAME", "alpha"), Label.class.getName())).startsWith("alpha:");
        assertThat(printed(Map.of("COMPUTERNAME", "beta"), Label.class.getName()))
                .startsWith("beta:");
    }

    @Test
    void theOutputIsColouredOnATerminalWithoutNoColor() throws IOException {
        String terminal = "-Dpolylock.terminal=true";

        assertThat(printed(Map.of(), terminal, Main.class.getName(), "--help")).contains(ESCAPE);
        assertThat(printed(Map.of("NO_COLOR", "1"), terminal, Main.class.getName(), "--help"))
                .contains("polylock demo")
                .doesNotContain(ESCAPE);
    }

    @Test
    void theKitTakesItsPatienceFromAProperty() throws IOException {
        assertThat(printed(
                        Map.of(),
                        "-Dpolylock.tck.patience=none",
                        Main.class.getName(),
                        "tck",
                        "memory:x",
                        "--rules",
                        "ACQ-1"))
                .contains("polylock.tck.patience must be a number from 1 to 100 but was: none");
    }

    private static String printed(Map<String, String> environment, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
        command.addAll(List.of(arguments));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().keySet().removeAll(List.of("HOSTNAME", "COMPUTERNAME", "NO_COLOR"));
        builder.environment().putAll(environment);
        return new String(builder.start().getInputStream().readAllBytes(), UTF_8);
    }
}
