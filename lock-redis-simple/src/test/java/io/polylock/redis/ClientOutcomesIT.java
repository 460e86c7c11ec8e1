// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.RedisCommands.ask;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.TestManagers;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.CommandObject;
import redis.clients.jedis.Connection;
import redis.clients.jedis.ConnectionPool;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.builders.StandaloneClientBuilder;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.executors.RetryableCommandExecutor;
import redis.clients.jedis.providers.ConnectionProvider;
import redis.clients.jedis.util.PrefixedKeyArgumentPreProcessor;

/** A request is not applied exactly if it was not sent or was rejected, whatever the client does with it. */
@Timeout(60)
class ClientOutcomesIT {

    private static final String NAME = "orders/42";
    private static final Duration LIMIT = Duration.ofSeconds(15);

    private RedisServer server;

    @BeforeEach
    void start() {
        server = RedisServer.start();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @ParameterizedTest
    @EnumSource
    void aRefusedConnectionIsNotApplied(ClientKind kind) {
        try (ClientKind.Opened opened = kind.open(server, RedisOptions.DEFAULTS)) {
            server.kill();
            // the first request may find a connection that the client opened in advance
            LockBackendException _ = failure(() -> opened.backend().tryAcquire(fresh(NAME)));

            LockBackendException e = failure(() -> opened.backend().tryAcquire(fresh(NAME)));

            assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(e).hasMessageContaining("Connection refused");
        }
    }

    @Test
    void theManagerUndoesNothingThatAClientDidNotSend() throws InterruptedException {
        List<LockEvent> events = new CopyOnWriteArrayList<>();
        LockListener listener = new LockListener() {
            @Override
            public void released(LockEvent.Released event) {
                events.add(event);
            }

            @Override
            public void undo(LockEvent.Undo event) {
                events.add(event);
            }
        };
        try (RedisClient client = builder(() -> connect(server)).build();
                LockManager locks =
                        LockManager.of(RedisLockBackend.of(client), TestManagers.OPTIONS.withListener(listener))) {
            server.kill();
            assertThatThrownBy(locks.lock(NAME)::tryAcquire).hasMessageContaining("Connection refused");

            server.restart();
            locks.lock("last").acquire(LIMIT).close();

            until(LIMIT, () -> events.stream().anyMatch(LockEvent.Released.class::isInstance));
            assertThat(events).noneMatch(LockEvent.Undo.class::isInstance);
        }
    }

    @Test
    void aServerWithTooManyClientsAppliesNothing() {
        try (Connection only = connect(server);
                ClientKind.Opened opened = ClientKind.URL.open(server, RedisOptions.DEFAULTS)) {
            only.sendCommand(Command.CONFIG, "SET", "maxclients", "1");
            assertThat(only.getStatusCodeReply()).isEqualTo("OK");

            for (int i = 0; i < 3; i++) {
                LockBackendException e = failure(() -> opened.backend().tryAcquire(fresh(NAME)));
                assertThat(e.outcome()).as(e.getMessage()).isEqualTo(Outcome.NOT_APPLIED);
                assertThat(e).hasMessageContaining("maxclients");
            }
        }
    }

    @Test
    @Tag("gate")
    void aRequestThatGetsItsConnectionTooLateDoesNothing() {
        CompletableFuture<Void> connectionIsFree = new CompletableFuture<>();
        connectionIsFree.completeOnTimeout(null, 5, TimeUnit.SECONDS);
        try (RedisClient client = builder(() -> {
                            connectionIsFree.join();
                            return connect(server);
                        })
                        .build();
                LockBackend backend = RedisLockBackend.of(client)) {
            LockRequest late = fresh(NAME).withAnswerWithin(Duration.ofMillis(100));

            assertThat(failure(() -> backend.tryAcquire(late)).outcome()).isEqualTo(Outcome.NOT_APPLIED);

            connectionIsFree.complete(null);
            until(
                    LIMIT,
                    () -> ReplyValues.text(ask(server, Command.INFO, "commandstats"))
                            .contains("cmdstat_eval:"));
            assertThat(ask(server, Command.DBSIZE)).isEqualTo(0L);
        }
    }

    /** A client of sentinels does that after a failover, and the pool interrupts the threads that wait for it. */
    @Test
    @SuppressWarnings("try") // closes the former pool while a connection of it is in use
    void aRequestMovesOnWhenTheClientReplacesItsPool() throws Exception {
        try (ConnectionPool former = pool();
                ConnectionPool next = pool()) {
            AtomicReference<ConnectionPool> current = new AtomicReference<>(former);
            try (RedisClient client = builder(
                                    () -> requireNonNull(current.get()).getResource())
                            .build();
                    LockBackend backend = RedisLockBackend.of(client);
                    var _ = former.getResource()) {
                CompletableFuture<Acquisition> waiting = CompletableFuture.supplyAsync(
                        () -> backend.tryAcquire(fresh(NAME).withAnswerWithin(LIMIT)));
                until(LIMIT, () -> former.getNumWaiters() == 1);

                current.set(next);
                former.close();

                assertThat(token(waiting.get())).isPositive();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void aRejectionAfterALostAttemptIsUnknown(Rejection rejection) {
        AtomicReference<Supplier<Connection>> next = new AtomicReference<>(() -> connect(server));
        Provider provider = new Provider(() -> requireNonNull(next.get()).get());
        try (RedisServer other = RedisServer.start(rejection.options);
                RedisClient client = builder(provider.connections)
                        .commandExecutor(new RetryableCommandExecutor(provider, 2, LIMIT))
                        .build();
                LockBackend backend = RedisLockBackend.of(client)) {
            token(answered(() -> backend.tryAcquire(fresh("first"))));
            next.set(() -> {
                next.set(() -> connect(other));
                return losingTheReply();
            });

            LockBackendException e = failure(() -> backend.tryAcquire(fresh(NAME)));

            assertThat(ask(server, Command.EXISTS, "lock:" + NAME)).isEqualTo(1L);
            assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN);
            assertThat(failure(() -> backend.tryAcquire(fresh(NAME))).outcome()).isEqualTo(rejection.outcome);
        }
    }

    enum Rejection {
        OF_THE_SCRIPT(RedisServerOptions.DEFAULTS.withConfigLine("maxmemory 1"), Outcome.NOT_APPLIED),
        OF_THE_HANDSHAKE(RedisServerOptions.DEFAULTS.withPassword("other"), Outcome.REFUSED);

        @SuppressWarnings("ImmutableEnumChecker") // a record of immutable values
        private final RedisServerOptions options;

        private final Outcome outcome;

        Rejection(RedisServerOptions options, Outcome outcome) {
            this.options = options;
            this.outcome = outcome;
        }
    }

    @Test
    @SuppressWarnings("deprecation") // applications may still use one
    void usesTheKeyPreprocessorOfTheClient() {
        try (RedisClient client = builder(() -> connect(server))
                        .keyPreProcessor(new PrefixedKeyArgumentPreProcessor("shop:"))
                        .build();
                LockBackend backend = RedisLockBackend.of(client)) {
            token(answered(() -> backend.tryAcquire(fresh(NAME))));

            assertThat(ask(server, Command.EXISTS, "shop:lock:" + NAME)).isEqualTo(1L);
        }
    }

    @Test
    void worksWithASubclassThatReadsTheArguments() {
        try (UnifiedJedis client = new UnifiedJedis(new Provider(() -> connect(server)), RedisProtocol.RESP2) {
                    @Override
                    public Object evalsha(byte[] digest, List<byte[]> keys, List<byte[]> arguments) {
                        return super.evalsha(
                                digest,
                                keys,
                                arguments.stream().map(byte[]::clone).toList());
                    }
                };
                LockBackend backend = RedisLockBackend.of(client)) {
            token(backend.tryAcquire(fresh("first").withAnswerWithin(LIMIT)));
            assertThat(token(backend.tryAcquire(fresh(NAME)))).isPositive();
        }
    }

    private Connection losingTheReply() {
        return new Connection(new HostAndPort(server.host(), server.port())) {
            @Override
            public <T> T executeCommand(CommandObject<T> command) {
                var _ = super.executeCommand(command);
                throw new JedisConnectionException("the reply was lost");
            }
        };
    }

    private ConnectionPool pool() {
        ConnectionPool pool = new ConnectionPool(new HostAndPort(server.host(), server.port()), config());
        pool.setMaxTotal(1);
        return pool;
    }

    private static Connection connect(RedisServer to) {
        return new Connection(new HostAndPort(to.host(), to.port()), config());
    }

    private static DefaultJedisClientConfig config() {
        return JedisClients.config().protocol(RedisProtocol.RESP3).build();
    }

    private static StandaloneClientBuilder<RedisClient> builder(Supplier<Connection> connections) {
        return RedisClient.builder().clientConfig(config()).connectionProvider(new Provider(connections));
    }

    private record Provider(Supplier<Connection> connections) implements ConnectionProvider {

        @Override
        public Connection getConnection() {
            return connections.get();
        }

        @Override
        public Connection getConnection(CommandArguments arguments) {
            return connections.get();
        }

        @Override
        public void close() {}
    }
}
