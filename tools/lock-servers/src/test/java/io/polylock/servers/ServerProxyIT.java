// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.SocketException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.exceptions.JedisConnectionException;

@Tag("tools")
class ServerProxyIT {

    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final Duration SILENCE = Duration.ofMillis(150);

    private RedisServer server;
    private ServerProxy proxy;
    private RedisConnection direct;

    @BeforeEach
    void open() {
        server = RedisServer.start();
        proxy = ServerProxy.to(server);
        direct = new RedisConnection(server.port(), LIMIT);
    }

    @AfterEach
    void close() {
        direct.close();
        proxy.close();
        server.close();
        assertThat(Await.within(
                        LIMIT,
                        () -> Thread.getAllStackTraces().keySet().stream()
                                .noneMatch(thread -> thread.getName().startsWith("polylock-proxy"))))
                .as("no thread is left")
                .isTrue();
    }

    @Test
    void passesAnswersOfEveryKindAndWritesDownWhatWasAsked() {
        try (RedisConnection client = client()) {
            assertThat(client.ask("SET", "key", "a\r\nb")).containsExactly("OK");
            assertThat(client.ask("GET", "key")).containsExactly("a\r\nb");
            assertThat(client.ask("GET", "none")).isEmpty();
            assertThatThrownBy(() -> client.ask("lpush", "key", "x")).hasMessageContaining("WRONGTYPE");
            assertThat(client.ask("MGET", "key", "none", "key")).containsExactly("a\r\nb", "a\r\nb");
        }
        assertThat(proxy.requests()).containsExactly("SET", "GET", "GET", "LPUSH", "MGET");
        proxy.forgetRequests();
        assertThat(proxy.requests()).isEmpty();
    }

    @Test
    void hasAUrlWithThePassword() {
        try (RedisServer secret = RedisServer.start(RedisServerOptions.DEFAULTS.withPassword("s3cret"));
                ServerProxy other = ServerProxy.to(secret)) {
            assertThat(other.url()).startsWith("redis://:s3cret@127.0.0.1:").isNotEqualTo(secret.url());
        }
    }

    @Test
    void countsConnectionsAtTheServer() {
        RedisConnection one = client();
        RedisConnection two = client();
        assertThat(one.ask("PING")).containsExactly("PONG");
        assertThat(two.ask("PING")).containsExactly("PONG");
        assertThat(proxy.faults().connections()).isEqualTo(2);
        one.close();
        until(() -> proxy.faults().connections() == 1);
        two.close();
        until(() -> proxy.faults().connections() == 0);
        assertThat(direct.ask("CLIENT", "LIST")).singleElement().asString().hasLineCount(1);
    }

    @Test
    void breaksEveryConnectionAndTakesNewOnes() {
        try (RedisConnection one = client();
                RedisConnection two = client()) {
            one.ask("PING");
            two.ask("PING");
            proxy.faults().cut();
            for (RedisConnection each : List.of(one, two)) {
                assertThatThrownBy(() -> each.ask("PING")).hasRootCauseInstanceOf(SocketException.class);
            }
            until(() -> proxy.faults().connections() == 0);
        }
        try (RedisConnection again = client()) {
            assertThat(again.ask("PING")).containsExactly("PONG");
        }
    }

    @Test
    void breaksAConnectionInPlaceOfAnAnswer() {
        try (RedisConnection client = client();
                RedisConnection other = client()) {
            other.ask("PING");
            proxy.faults().cutNextReply();
            assertThatThrownBy(() -> client.ask("INCR", "count")).hasRootCauseInstanceOf(SocketException.class);
            assertThat(direct.ask("GET", "count")).containsExactly("1");
            assertThat(other.ask("INCR", "count")).containsExactly("2");
        }
    }

    @Test
    void losesAnAnswerAndLeavesItsConnectionSilent() {
        RedisConnection client = client();
        proxy.faults().loseNextReply();
        client.send("INCR", "count");
        until(() -> direct.ask("GET", "count").equals(List.of("1")));
        CompletableFuture<List<String>> answer = assertSilent(client);
        proxy.faults().letGo();
        client.send("PING");
        assertSilent(answer);
        // the client does not notice the end of the server
        server.kill();
        until(() -> proxy.faults().connections() == 0);
        assertSilent(answer);
        client.close();
    }

    @Test
    void holdsARequestUntilItIsLetGo() {
        try (RedisConnection client = client();
                RedisConnection other = client()) {
            client.ask("SET", "key", "before");
            proxy.faults().holdNextRequest();
            client.send("SET", "key", "held");
            client.send("APPEND", "key", ", too");
            CompletableFuture<List<String>> answer = assertSilent(client);
            assertThat(other.ask("GETSET", "key", "passed")).containsExactly("before");

            proxy.faults().letGo();

            assertThat(answer.join()).containsExactly("OK");
            assertThat(client.answer()).containsExactly("9");
            assertThat(direct.ask("GET", "key")).containsExactly("held, too");
        }
    }

    @Test
    void deliversAHeldRequestOfAClientThatHasGone() {
        RedisConnection client = client();
        proxy.faults().holdNextRequest();
        client.send("SET", "key", "late");
        until(() -> proxy.requests().contains("SET"));
        client.close();
        assertThat(direct.ask("GET", "key")).isEmpty();
        assertThat(proxy.faults().connections()).isEqualTo(1);

        proxy.faults().letGo();

        until(() -> direct.ask("GET", "key").equals(List.of("late")));
        until(() -> proxy.faults().connections() == 0);
    }

    @Test
    void holdsAnAnswerUntilItIsLetGo() {
        try (RedisConnection client = client();
                RedisConnection other = client()) {
            proxy.faults().holdNextReply();
            client.send("INCR", "count");
            until(() -> direct.ask("GET", "count").equals(List.of("1")));
            CompletableFuture<List<String>> answer = assertSilent(client);
            assertThat(other.ask("INCR", "count")).containsExactly("2");

            proxy.faults().letGo();

            assertThat(answer.join()).containsExactly("1");
            assertThat(client.ask("INCR", "count")).containsExactly("3");
        }
    }

    @Test
    void leavesUpkeepAndListenersAlone() {
        try (RedisConnection listener = client();
                RedisConnection client = client()) {
            proxy.faults().loseNextReply();
            assertThat(listener.ask("HELLO", "2")).contains("redis");
            assertThat(listener.ask("CLIENT", "SETNAME", "me")).containsExactly("OK");
            assertThat(listener.ask("SUBSCRIBE", "news")).containsExactly("subscribe", "news", "1");
            client.send("INCR", "count");
            until(() -> direct.ask("GET", "count").equals(List.of("1")));
            var _ = assertSilent(client);
            direct.ask("PUBLISH", "news", "heard");
            assertThat(listener.answer()).containsExactly("message", "news", "heard");
        }
    }

    @Test
    void meetsFaultsInTheirOrderAndForgetsThemWhenHealed() {
        try (RedisConnection one = client();
                RedisConnection two = client();
                RedisConnection three = client()) {
            proxy.faults().holdNextReply();
            proxy.faults().cutNextReply();
            proxy.faults().loseNextReply();
            one.send("INCR", "count");
            until(() -> direct.ask("GET", "count").equals(List.of("1")));
            assertThatThrownBy(() -> two.ask("INCR", "count")).hasRootCauseInstanceOf(SocketException.class);

            proxy.faults().heal();

            assertThat(one.answer()).containsExactly("1");
            assertThat(three.ask("INCR", "count")).containsExactly("3");
        }
    }

    @Test
    void refusesWhileTheServerIsDownAndLeadsToItsSuccessor() {
        server.kill();
        assertThatThrownBy(() -> {
                    // the connection may be reset before it is used
                    try (RedisConnection client = client()) {
                        client.ask("PING");
                    }
                })
                .isInstanceOf(JedisConnectionException.class);
        server.restartEmpty();
        try (RedisConnection client = client()) {
            assertThat(client.ask("PING")).containsExactly("PONG");
        }
        direct = new RedisConnection(server.port(), LIMIT);
    }

    @Test
    void leavesNothingWhenItIsClosedInTheMiddle() {
        RedisConnection client = client();
        proxy.faults().holdNextRequest();
        client.send("INCR", "count");
        until(() -> proxy.requests().contains("INCR"));
        proxy.close();
        assertThatThrownBy(() -> client.ask("PING")).isInstanceOf(JedisConnectionException.class);
        assertThatThrownBy(this::client).isInstanceOf(JedisConnectionException.class);
        assertThat(direct.ask("EXISTS", "count")).containsExactly("0");
    }

    private RedisConnection client() {
        return new RedisConnection(URI.create(proxy.url()).getPort(), LIMIT);
    }

    /** Checks that no answer comes, and returns the pending read. */
    private static CompletableFuture<List<String>> assertSilent(RedisConnection connection) {
        CompletableFuture<List<String>> answer = CompletableFuture.supplyAsync(connection::answer);
        assertSilent(answer);
        return answer;
    }

    private static void assertSilent(CompletableFuture<List<String>> answer) {
        assertThat(Await.within(SILENCE, answer::isDone)).isFalse();
    }

    private static void until(BooleanSupplier condition) {
        assertThat(Await.within(LIMIT, condition)).isTrue();
    }
}
