// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the environment variables of the polylock script. Runs it with a fake Java and a fake Maven that only print.
 */
@Tag("tools")
class ScriptIT {

    @TempDir
    private Path directory;

    @Test
    void mavenGetsFurtherArguments() throws IOException {
        program("bin/java", "echo 'openjdk version \"25.0.1\"' >&2");
        program("bin/mvn", "echo \"$@\"; exit 1");

        String printed = printed(Map.of("POLYLOCK_MAVEN_ARGS", "-o -Dmaven.repo.local=there"));

        assertThat(printed).contains("the build failed");
        assertThat(directory.resolve("tools/lock-cli/target/polylock-build.log"))
                .content()
                .contains(" -o -Dmaven.repo.local=there package");
    }

    @Test
    void javaHomeChoosesTheJava() throws IOException {
        program("bin/java", "echo 'openjdk version \"25.0.1\"' >&2");
        program("bin/mvn", "exit 1");
        Path java = program("old/bin/java", "echo 'openjdk full version \"17.0.1+12\"' >&2");

        assertThat(printed(Map.of("JAVA_HOME", directory.resolve("old").toString())))
                .contains("needs a JDK 25 or newer, but " + java + " is version 17");
    }

    @Test
    void anOlderJavaIsRefusedAlsoIfNothingMustBeBuilt() throws IOException {
        Path java = program("bin/java", "echo 'java full version \"1.8.0_401-b10\"' >&2");
        program("tools/lock-cli/target/polylock.stamp", "");

        assertThat(printed(Map.of()))
                .isEqualTo("polylock: needs a JDK 25 or newer, but " + java
                        + " is version 8; set JAVA_HOME to a newer one\n");
    }

    private Path program(String name, String line) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, "#!/bin/sh\n" + line + "\n");
        assertThat(file.toFile().setExecutable(true)).isTrue();
        return file;
    }

    private String printed(Map<String, String> environment) throws IOException {
        Path script = Files.copy(
                Path.of(System.getProperty("polylock.root")).resolve("polylock"), directory.resolve("polylock"));
        ProcessBuilder builder = new ProcessBuilder("sh", script.toString(), "demo").redirectErrorStream(true);
        builder.environment().remove("JAVA_HOME");
        builder.environment().merge("PATH", directory.resolve("bin") + ":", (path, first) -> first + path);
        builder.environment().putAll(environment);
        return new String(builder.start().getInputStream().readAllBytes(), UTF_8);
    }
}
