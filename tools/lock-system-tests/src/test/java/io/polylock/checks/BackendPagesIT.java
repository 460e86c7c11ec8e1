// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redlock.RedlockBackend;
import io.polylock.servers.MongoServer;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the first example of each backend's page, with the URL of a test server. */
@Tag("gate")
class BackendPagesIT {

    @TempDir
    private Path directory;

    @Test
    void onRedis() throws Exception {
        try (RedisServer redis = RedisServer.start()) {
            assertRuns("redis", redis.url());
            assertRuns("redisson", redis.url().replace("redis:", "redisson:"));
        }
    }

    @Test
    void onAQuorum() throws Exception {
        try (RedisServer redis = RedisServer.start();
                RedlockBackend operator =
                        (RedlockBackend) LockBackend.open(BackendUrl.parse("redlock:" + redis.url()))) {
            operator.initialise(Duration.ofSeconds(30));
            assertRuns("redlock", "redlock:" + redis.url());
        }
    }

    @Test
    void onPostgreSql() throws Exception {
        try (PostgresServer server = PostgresServer.start()) {
            assertRuns("postgresql", server.url() + "&polylock.createTable=true");
        }
    }

    @Test
    @Tag("mysql")
    void onMySql() throws Exception {
        try (MySqlServer server = MySqlServer.start()) {
            assertRuns("mysql", server.url() + "&polylock.createTable=true");
        }
    }

    @Test
    @Tag("mongodb")
    void onMongoDb() throws Exception {
        try (MongoServer server = MongoServer.start()) {
            assertRuns("mongodb", server.url());
        }
    }

    private void assertRuns(String page, String url) throws IOException, InterruptedException {
        String text = Files.readString(Path.of(System.getProperty("polylock.root"), "docs/backends", page + ".md"));
        Matcher example = Pattern.compile(
                        "<!-- snippet: first -->\n```java\n(.*?open\\(\")[^\"]*(.*?)```", Pattern.DOTALL)
                .matcher(text);
        assertThat(example.find()).isTrue();
        Path source = Files.writeString(directory.resolve("Example.java"), example.group(1) + url + example.group(2));
        Path output = directory.resolve("output");

        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process jvm = new ProcessBuilder(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        source.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(jvm.waitFor(2, TimeUnit.MINUTES)).isTrue();
        } finally {
            jvm.destroyForcibly();
        }

        assertThat(Files.readAllLines(output)).contains("holds orders/42");
        assertThat(jvm.exitValue()).isZero();
    }
}
