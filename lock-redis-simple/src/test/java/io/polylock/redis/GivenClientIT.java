// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.ClientKind.Opened;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.ConnectionFactory;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisSocketFactory;
import redis.clients.jedis.MultiDbClient;
import redis.clients.jedis.MultiDbConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.providers.PooledConnectionProvider;

/** Backends on Jedis clients that the application built or closed itself. */
class GivenClientIT {

    private static final String NAME = "orders/42";

    private final Set<Thread> connecting = ConcurrentHashMap.newKeySet();
    private volatile Duration connectTime = Duration.ZERO;
    private RedisServer server;

    @BeforeEach
    void start() {
        server = RedisServer.start();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    /** Applications use such a factory for unix sockets. */
    @Test
    void worksWithACustomSocketFactory() {
        try (RedisClient client = client(config -> config);
                LockBackend backend = RedisLockBackend.of(client)) {
            for (int i = 0; i < 10; i++) { // more than the pool has connections
                LockRequest request = fresh(NAME);
                token(backend.tryAcquire(request));
                assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
            }
            assertThat(client.getPool().getNumActive()).isZero();

            server.kill();
            for (int i = 0; i < 10; i++) {
                assertThat(failure(() -> backend.tryAcquire(fresh(NAME))).outcome())
                        .isNotEqualTo(Outcome.REFUSED);
            }
            until(ANSWER_WITHIN, () -> client.getPool().getNumActive() == 0);
        }
    }

    /** The timeouts of the client limit opening a connection, which may take longer than the request may. */
    @Test
    void connectsOnAWorkerThreadIfThePoolHasNoLimit() {
        try (RedisClient client = client(config -> config);
                LockBackend backend = RedisLockBackend.of(client)) {
            client.getPool().setMaxTotal(-1);
            client.getPool().clear();
            connecting.clear();

            token(backend.tryAcquire(fresh(NAME)));

            assertThat(connecting).isNotEmpty().doesNotContain(Thread.currentThread());
        }
    }

    /** A TLS handshake on a busy machine takes that long. */
    @Test
    void recoversIfEveryNewConnectionTakesLongerThanARequestMay() {
        try (RedisClient client = client(config -> config);
                LockBackend backend = RedisLockBackend.of(client)) {
            client.ping();
            connectTime = Duration.ofMillis(400);

            LockRequest request = fresh(NAME).withAnswerWithin(Duration.ofMillis(200));
            until(ANSWER_WITHIN, () -> catchThrowable(() -> backend.release(request)) == null);
        }
    }

    /** It may fail over to a server that does not have the locks. */
    @Test
    void aClientOfSeveralServersIsNoQuorumMember() {
        MultiDbConfig databases = new MultiDbConfig.Builder()
                .database(MultiDbConfig.DatabaseConfig.builder(
                                new HostAndPort(server.host(), server.port()),
                                JedisClients.config().build())
                        .healthCheckEnabled(false)
                        .build())
                .build();
        try (MultiDbClient client =
                        MultiDbClient.builder().multiDbConfig(databases).build();
                LockBackend backend = RedisLockBackend.of(client)) {
            assertThat(backend.feature(QuorumMember.class)).isEmpty();
        }
    }

    /** Jedis rejects the name before it connects. */
    @Test
    void refusesAnInvalidClientName() {
        try (RedisClient client = client(config -> config.clientName("orders service"));
                LockBackend backend = RedisLockBackend.of(client)) {
            LockBackendException refused = failure(() -> backend.tryAcquire(fresh(NAME)));

            assertThat(refused.outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(refused).hasMessageContaining("spaces");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POOLED_CLIENT"})
    void refusesAClosedClient(ClientKind clientKind) {
        try (Opened opened = clientKind.open(server, RedisOptions.DEFAULTS)) {
            LockRequest held = fresh(NAME);
            token(opened.backend().tryAcquire(held));
            opened.client().ifPresent(UnifiedJedis::close);

            for (Runnable request : new Runnable[] {
                () -> opened.backend().tryAcquire(fresh(NAME)),
                () -> opened.backend().renew(held),
                () -> opened.backend().release(held)
            }) {
                LockBackendException refused = failure(request);
                assertThat(refused.outcome()).isEqualTo(Outcome.REFUSED);
                assertThat(refused).hasMessageContaining("client is closed");
            }
        }
    }

    private RedisClient client(UnaryOperator<DefaultJedisClientConfig.Builder> settings) {
        JedisSocketFactory sockets = () -> {
            connecting.add(Thread.currentThread());
            for (Deadline connected = Deadline.in(connectTime); !connected.hasPassed(); ) {
                LockSupport.parkNanos(connected.remainingNanos());
            }
            try {
                return new Socket(server.host(), server.port());
            } catch (IOException e) {
                throw new JedisConnectionException(e);
            }
        };
        DefaultJedisClientConfig config = settings.apply(JedisClients.config()).build();
        return RedisClient.builder()
                .connectionProvider(new PooledConnectionProvider(new ConnectionFactory(sockets, config)))
                .build();
    }
}
