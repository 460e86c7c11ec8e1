// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jars of this build with each line of Spring Boot and its Jedis. Needs Maven, and network access the first time. */
@Tag("versions")
class SpringBootVersionsIT {

    private static final Path SCRIPT =
            Path.of(System.getProperty("polylock.root", "..")).resolve("examples/spring-boot-versions/run.sh");

    @Test
    void acquiresALockWithTheJedisOfEachSpringBootVersion(@TempDir Path directory)
            throws IOException, InterruptedException {
        assertThat(run(directory))
                .containsSubsequence(
                        "locked orders/42 with Spring Boot 4.0.10",
                        "locked with jedis-7.0.0.jar",
                        "locked orders/42 with Spring Boot 4.1.3",
                        "locked with jedis-7.4.1.jar",
                        "locked orders/42 with Spring Boot 4.2.1",
                        "locked with jedis-8.0.2.jar",
                        "exit code 0");
    }

    @Test
    void anOlderSpringBootEndsTheStart(@TempDir Path directory) throws IOException, InterruptedException {
        assertThat(run(directory, "3.5.16"))
                .containsSubsequence("Polylock's starter needs Spring Boot 4.0 or later", "exit code 1")
                .doesNotContain("locked orders/42", "\tat ");
    }

    /** Returns the output of the script, and then its exit code. */
    private static String run(Path directory, String... versions) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        Process script = new ProcessBuilder(Stream.concat(Stream.of(SCRIPT.toString()), Stream.of(versions))
                        .toList())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(script.waitFor(10, TimeUnit.MINUTES)).as("ended").isTrue();
        } finally {
            script.descendants().forEach(ProcessHandle::destroyForcibly);
            script.destroyForcibly();
        }
        return Files.readString(output) + "exit code " + script.exitValue();
    }
}
