// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.MongoServer;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Starts an application on the module path. Its JVM loads only modules that the Polylock modules require, also for
 * client libraries without a module descriptor.
 */
@Tag("tools")
class ModulePathIT {

    private static final String APPLICATION = """
            import io.polylock.Lease;
            import io.polylock.LockManager;
            import java.time.Duration;

            public class Application {
                public static void main(String[] urls) throws Exception {
                    for (String url : urls) {
                        try (LockManager locks = LockManager.open(url);
                                Lease lease = locks.lock("orders/42").acquire(Duration.ofSeconds(20))) {
                            System.out.println("granted: " + lease.lockName());
                        }
                    }
                }
            }
            """;

    /** Tools and test libraries, which an application does not have. */
    private static final Pattern TOOLS = Pattern.compile(
            ".*(lock-(system-tests|cli|command|servers|tck).*|test-classes|classes|embedded-.*|testcontainers.*|docker-java.*"
                    + "|duct-tape.*|junit.*|assertj.*|archunit.*|annotations-[0-9.]+\\.jar|commons-(compress|codec|io|lang3).*)");

    /** The integrations and their libraries, which could load a module that a backend fails to require. */
    private static final Pattern INTEGRATIONS = Pattern.compile(
            ".*(spring|micrometer|shedlock|HdrHistogram|LatencyUtils|commons-logging|jakarta)[^/]*\\.jar");

    @TempDir
    private Path directory;

    /** Each backend starts alone, because one could load a module that another one fails to require. */
    @Test
    void redisAndPostgresqlWorkOnTheModulePath() throws Exception {
        try (RedisServer redis = RedisServer.start();
                PostgresServer postgres = PostgresServer.start()) {
            assertGrants("redis", redis.url(), "memory:modules");
            assertGrants("redisson", redis.url().replace("redis:", "redisson:"));
            assertGrants("jdbc", postgres.url() + "&polylock.createTable=true");
        }
    }

    @Test
    @Tag("mongodb")
    void mongoDbWorksOnTheModulePath() throws Exception {
        try (MongoServer mongo = MongoServer.start()) {
            assertGrants("mongodb", mongo.url());
        }
    }

    private void assertGrants(String backend, String... urls) throws Exception {
        String others = Stream.of("redis-simple", "redisson", "jdbc", "mongodb")
                .filter(module -> !module.replace("-simple", "").equals(backend))
                .collect(Collectors.joining("|", ".*/lock-(", ")-[^/]*\\.jar"));
        String modulePath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !TOOLS.matcher(entry).matches())
                .filter(entry -> !INTEGRATIONS.matcher(entry).matches())
                .filter(entry -> !entry.matches(others))
                .collect(Collectors.joining(File.pathSeparator));
        Path source = Files.writeString(directory.resolve("Application.java"), APPLICATION);
        Path output = directory.resolve("output");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(
                List.of(java, "-p", modulePath, "--add-modules", "io.polylock." + backend, source.toString()));
        command.addAll(List.of(urls));
        Process application = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(application.waitFor(60, TimeUnit.SECONDS)).isTrue();
        } finally {
            application.destroyForcibly();
        }
        assertThat(application.exitValue()).as(() -> read(output)).isZero();
        assertThat(read(output).lines().filter("granted: orders/42"::equals)).hasSize(urls.length);
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
