// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A manager goes on renewing, and tells each holder of a loss, whatever the application does to its JVM. */
@Tag("gate")
class TroubledJvmIT {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({"waiting calls, refused [67][0-9]{4}", "full heap, renews", "blocked log, renews"})
    void theManagerStillRenews(String trouble, String expected) throws IOException, InterruptedException {
        assertThat(run(trouble, "-Xlog:disable")).contains("renews").anyMatch(line -> line.matches(expected));
    }

    /** If the heap is full while the JVM links a lambda, that lambda may fail for ever. The log is written after the notice. */
    @Test
    void theFirstNoticeOfALossLinksNoLambda() throws IOException, InterruptedException {
        List<String> lines = run("first loss", "-Xlog:class+load");

        assertThat(lines.subList(lines.indexOf("held"), lines.indexOf("told")))
                .filteredOn(line -> !line.contains("SafeLog"))
                .noneMatch(line -> line.contains("io.polylock.engine") && line.contains("$$Lambda"));
    }

    private List<String> run(String trouble, String logOption) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        try (RedisServer redis = RedisServer.start()) {
            Process jvm = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            logOption,
                            "-Xmx64m",
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("java.class.path"),
                            TroubledJvm.class.getName(),
                            trouble,
                            redis.url())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                assertThat(jvm.waitFor(3, TimeUnit.MINUTES)).isTrue();
            } finally {
                jvm.destroyForcibly();
            }
        }
        return Files.readAllLines(output);
    }
}
