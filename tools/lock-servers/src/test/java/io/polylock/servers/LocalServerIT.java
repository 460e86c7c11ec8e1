// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** The hooks of a server that is known only by its command. */
@Tag("tools")
class LocalServerIT {

    private static LocalServer start() {
        return LocalServer.start(
                (port, directory) -> List.of(
                        RedisBinary.command(),
                        "--bind",
                        "127.0.0.1",
                        "--port",
                        Integer.toString(port),
                        "--dir",
                        directory.toString(),
                        "--appendonly",
                        "yes",
                        "--appendfsync",
                        "always"),
                LocalServerIT::answers);
    }

    private static boolean answers(int port) {
        try (RedisConnection connection = new RedisConnection(port, Duration.ofMillis(300))) {
            return connection.ask("SET", "ready", "yes").contains("OK");
        } catch (JedisConnectionException | IllegalStateException notReady) {
            return false;
        }
    }

    private static List<String> ask(LocalServer server, String... command) {
        try (RedisConnection connection = new RedisConnection(server.port(), Duration.ofSeconds(10))) {
            return connection.ask(command);
        }
    }

    @Test
    void healingEndsAPauseAndAKillAndOnlyAnEmptyRestartLosesData() {
        try (LocalServer server = start()) {
            assertThat(ask(server, "INCR", "count")).containsExactly("1");

            server.pause();
            assertThat(answers(server.port())).isFalse();
            server.heal();
            assertThat(ask(server, "INCR", "count")).containsExactly("2");

            server.kill();
            assertThat(answers(server.port())).isFalse();
            server.heal();
            assertThat(ask(server, "INCR", "count")).containsExactly("3");

            server.restartEmpty();
            assertThat(ask(server, "INCR", "count")).containsExactly("1");
        }
    }

    @Test
    void aServerThatEndsIsReportedWithItsOutput() {
        assertThatThrownBy(() -> LocalServer.start((port, directory) -> List.of("echo", "no licence"), port -> false))
                .hasMessageContainingAll("ended before it was ready", "no licence");
    }
}
