// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.RecordingSignalListener.watch;
import static io.polylock.servers.testing.TestRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redis.ClientKind.Opened;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import java.util.logging.Level;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.UnifiedJedis;

/** Release signals through a second client of the application. */
class RedisWithSignalsIT {

    private static final String NAME = "orders/42";

    private final RecordingSignalListener listener = new RecordingSignalListener();
    private RedisServer server;
    private RedisClient client;

    @BeforeEach
    void start() {
        server = RedisServer.start();
        client = JedisClients.pooled(server);
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    @ParameterizedTest
    @EnumSource(
            value = ClientKind.class,
            names = {"POOLED_CLIENT", "OPAQUE_CLIENT"})
    void receivesSignalsThroughASecondClientThatStaysOpen(ClientKind clientKind) {
        try (Opened second = clientKind.open(server, RedisOptions.DEFAULTS)) {
            UnifiedJedis subscriberClient = second.client().orElseThrow();
            RedisLockBackend backend = RedisLockBackend.of(client).withSignals(subscriberClient);
            LockRequest held = fresh(NAME);
            token(backend.tryAcquire(held));
            watch(backend, NAME, listener);
            contended(backend.tryAcquire(fresh(NAME)));
            kill();
            assertThat(listener.awaitGap()).isTrue();
            contended(backend.tryAcquire(fresh(NAME)));

            backend.release(held);

            assertThat(listener.awaitRelease()).isTrue();
            backend.close();
            until(ANSWER_WITHIN, () -> subscribedConnections().isEmpty());
            assertThat(subscriberClient.get("x")).isNull();
            assertThat(client.get("x")).isNull();
            if (clientKind == ClientKind.POOLED_CLIENT) {
                RedisClient pooled = (RedisClient) subscriberClient;
                until(ANSWER_WITHIN, () -> pooled.getPool().getNumActive() == 0);
            }
        }
    }

    @Test
    void logsOnceThatWaitingCallsPoll() {
        try (LogCapture log = LogCapture.of(Level.INFO);
                RedisLockBackend backend = RedisLockBackend.of(client)) {
            assertThat(backend.feature(ReleaseSignals.class)).isEmpty();
            token(backend.tryAcquire(fresh(NAME)));
            assertThat(log.records()).isEmpty();
            for (int i = 0; i < 3; i++) {
                contended(backend.tryAcquire(fresh(NAME)));
            }
            assertThat(log.records()).singleElement().satisfies(record -> {
                assertThat(record.getLevel()).isEqualTo(Level.INFO);
                assertThat(record.getMessage()).contains("withSignals");
            });
        }
    }

    private void kill() {
        client.executeCommand(
                new CommandArguments(Command.CLIENT).add("KILL").add("TYPE").add("pubsub"));
    }

    private String subscribedConnections() {
        Object reply = client.executeCommand(
                new CommandArguments(Command.CLIENT).add("LIST").add("TYPE").add("pubsub"));
        return ReplyValues.text(reply).strip();
    }
}
