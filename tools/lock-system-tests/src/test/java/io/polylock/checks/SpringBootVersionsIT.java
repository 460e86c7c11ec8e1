// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The jar of this build with the Jedis that each Spring Boot version selects. Needs Maven, and network access the first time. */
@Tag("versions")
class SpringBootVersionsIT {

    private static final Path SCRIPT =
            Path.of(System.getProperty("polylock.root", "..")).resolve("examples/spring-boot-versions/run.sh");

    @Test
    void acquiresALockWithTheJedisOfEachSpringBootVersion(@TempDir Path directory)
            throws IOException, InterruptedException {
        File output = directory.resolve("output").toFile();
        Process script = new ProcessBuilder(SCRIPT.toString())
                .redirectErrorStream(true)
                .redirectOutput(Redirect.to(output))
                .start();
        try {
            assertThat(script.waitFor(10, TimeUnit.MINUTES)).as("ended").isTrue();
        } finally {
            script.descendants().forEach(ProcessHandle::destroyForcibly);
            script.destroyForcibly();
        }
        assertThat(Files.readAllLines(output.toPath()))
                .filteredOn(line -> !line.startsWith("SLF4J"))
                .containsSubsequence(
                        "locked with jedis-5.0.2.jar",
                        "locked with jedis-6.0.0.jar",
                        "locked with jedis-7.0.0.jar",
                        "locked with jedis-7.4.1.jar",
                        "locked with jedis-8.0.2.jar");
        assertThat(script.exitValue()).isZero();
    }
}
