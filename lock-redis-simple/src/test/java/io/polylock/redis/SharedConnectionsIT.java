// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.logging.Level;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.Connection;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisDataException;

/** Connections that the application returned to its pool in any state. */
class SharedConnectionsIT {

    private static final String NAME = "orders/42";

    private RedisServer server;
    private LockBackend other;
    private RedisClient shared;
    private LockBackend backend;

    /** The states in which an application may return a connection. */
    @SuppressWarnings("ImmutableEnumChecker") // the lambdas capture nothing
    enum ReturnedState {
        IN_A_TRANSACTION(Outcome.UNKNOWN, connection -> {
            connection.sendCommand(Command.MULTI);
            var _ = connection.getOne();
        }),
        SUBSCRIBED(Outcome.NOT_APPLIED, connection -> {
            connection.sendCommand(Command.SUBSCRIBE, "news");
            var _ = connection.getOne();
        }),
        WITH_AN_ANSWER_UNREAD(Outcome.UNKNOWN, connection -> connection.sendCommand(Command.PING)),
        WITH_A_NUMBER_UNREAD(Outcome.UNKNOWN, connection -> connection.sendCommand(Command.ECHO, "1700000000000000")),
        WITH_A_PIPELINE_UNREAD(Outcome.UNKNOWN, connection -> {
            connection.sendCommand(Command.SET, "counter", "42");
            connection.sendCommand(Command.GET, "counter");
        }),
        WITHOUT_THE_NEXT_ANSWER(Outcome.UNKNOWN, connection -> {
            connection.sendCommand(Command.CLIENT, "REPLY", "SKIP");
            var _ = connection.getMany(0);
        }),
        WITHOUT_ANSWERS(Outcome.UNKNOWN, connection -> {
            connection.sendCommand(Command.CLIENT, "REPLY", "OFF");
            var _ = connection.getMany(0);
        });

        private final Outcome outcome;
        private final Consumer<Connection> act;

        ReturnedState(Outcome outcome, Consumer<Connection> act) {
            this.outcome = outcome;
            this.act = act;
        }
    }

    @BeforeEach
    void start() {
        server = RedisServer.start();
        other = new RedisLockBackendFactory().open(BackendUrl.parse(server.url()));
        share(0);
    }

    @AfterEach
    void stop() {
        backend.close();
        shared.close();
        other.close();
        server.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void locksStayInTheDatabaseOfTheClient(int database) {
        backend.close();
        shared.close();
        share(database);
        try (LockBackend same = new RedisLockBackendFactory().open(BackendUrl.parse(server.url() + "/" + database))) {
            LockRequest held = fresh(NAME);
            token(same.tryAcquire(held));
            for (String elsewhere : List.of("3", "0", "15")) {
                select(elsewhere);
                contended(backend.tryAcquire(fresh(NAME)));
                select(elsewhere);
                assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
                select(elsewhere);
                assertThat(inspection().inspect(held.name(), ANSWER_WITHIN)).isPresent();
                select(elsewhere);
                assertThat(inspection()
                                .list(Optional.empty(), 10, ANSWER_WITHIN)
                                .holders())
                        .hasSize(1);
            }
            select("3");
            assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("gate")
    void ignoresUnreadRepliesOfTheApplication(ReturnedState state) {
        LockRequest held = fresh(NAME);
        token(other.tryAcquire(held));
        contended(backend.tryAcquire(fresh(NAME)));
        use(state.act);

        LockBackendException refused =
                failure(() -> backend.tryAcquire(fresh(NAME).withAnswerWithin(Duration.ofMillis(300))));

        assertThat(refused.outcome()).isEqualTo(state.outcome);
        until(ANSWER_WITHIN, () -> shared.getPool().getNumActive() == 0);
        contended(backend.tryAcquire(fresh(NAME)));
        assertThat(shared.ping()).isEqualTo("PONG");
        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
    }

    @Test
    void worksWithoutThePermissionForSelect() {
        RedisCommands.ask(server, Command.ACL, "SETUSER", "locks", "on", ">x", "~*", "&*", "+@all", "-select");
        try (LogCapture warnings = LogCapture.of(Level.WARNING);
                RedisClient limited = RedisClient.create("redis://locks:x@" + server.host() + ":" + server.port());
                LockBackend through = RedisLockBackend.of(limited)) {
            LockRequest held = fresh(NAME);
            token(through.tryAcquire(held));
            assertThat(through.release(held)).isEqualTo(Ownership.HELD);
            assertThat(warnings.messages()).isEmpty();
        }
    }

    @Test
    void refusesAUserWithoutThePermissionForPing() {
        RedisCommands.ask(server, Command.ACL, "SETUSER", "locks", "on", ">x", "~*", "&*", "+@all", "-ping");
        try (RedisClient limited = RedisClient.create("redis://locks:x@" + server.host() + ":" + server.port());
                LockBackend through = RedisLockBackend.of(limited)) {
            LockBackendException refused = failure(() -> through.tryAcquire(fresh(NAME)));

            assertThat(refused.outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(refused).hasMessageContaining("+ping");
            token(other.tryAcquire(fresh(NAME)));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"-select", "+select"})
    void warnsIfItCannotDetectASelectOfTheApplication(String select) {
        RedisCommands.ask(server, Command.ACL, "SETUSER", "locks", "on", ">x", "~*", "&*", "+@all", "-client", select);
        try (LogCapture warnings = LogCapture.of(Level.WARNING);
                RedisClient limited = RedisClient.create("redis://locks:x@" + server.host() + ":" + server.port());
                LockBackend through = RedisLockBackend.of(limited)) {
            token(through.tryAcquire(fresh("a")));
            token(through.tryAcquire(fresh("b")));
            assertThat(warnings.messages()).hasSize(select.equals("+select") ? 1 : 0);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void staysInTheDatabaseOfTheClientAfterTheServerWasBusy(int requestsBefore) {
        LockRequest held = fresh(NAME);
        token(other.tryAcquire(held));
        for (int i = 0; i < requestsBefore; i++) {
            contended(backend.tryAcquire(fresh(NAME)));
        }
        RedisCommands.ask(server, Command.CONFIG, "SET", "lua-time-limit", "20");
        CompletableFuture<Void> endless = CompletableFuture.runAsync(
                () -> assertThatThrownBy(() -> RedisCommands.ask(server, Command.EVAL, "while true do end", "0"))
                        .hasMessageContaining("killed"));
        until(ANSWER_WITHIN, this::isBusy);

        LockBackendException busy = failure(() -> backend.tryAcquire(fresh(NAME)));

        assertThat(busy.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(busy).hasMessageContaining("is busy with another script");
        RedisCommands.ask(server, Command.SCRIPT, "KILL");
        endless.join();
        contended(backend.tryAcquire(fresh(NAME)));
        select("3");
        contended(backend.tryAcquire(fresh(NAME)));
    }

    private boolean isBusy() {
        try {
            return RedisCommands.ask(server, Command.GET, "any") instanceof byte[];
        } catch (JedisDataException busy) {
            return true;
        }
    }

    /**
     * Opens a client with one connection, so that the backend gets the one that the application used. With RESP2 a subscribed
     * connection accepts no other commands.
     */
    private void share(int database) {
        ConnectionPoolConfig one = new ConnectionPoolConfig();
        one.setMaxTotal(1);
        shared = RedisClient.builder()
                .hostAndPort(new HostAndPort(server.host(), server.port()))
                .clientConfig(JedisClients.config().resp2().database(database).build())
                .poolConfig(one)
                .build();
        backend = RedisLockBackend.of(shared);
    }

    private void select(String database) {
        use(connection -> {
            connection.sendCommand(Command.SELECT, database);
            var _ = connection.getOne();
        });
    }

    private void use(Consumer<Connection> use) {
        try (Connection connection = shared.getPool().getResource()) {
            use.accept(connection);
        }
    }

    private Inspection inspection() {
        return backend.feature(Inspection.class).orElseThrow();
    }
}
