// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.redisson.Confirmation.introduce;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static io.polylock.servers.testing.TestRequests.withTtl;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.args.ClientType;
import redis.clients.jedis.params.ClientKillParams;

/** A backend that is in use works again as soon as a new one would work. */
@Tag("gate")
@Timeout(60)
class RedissonRecoveryIT {

    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int CONNECTIONS = 12;

    private final RedisServer server = RedisServer.start();
    private final Jedis operator = new Jedis(server.host(), server.port());
    private final LoadBalancer balancer = new LoadBalancer(server);
    private RedissonClient client;
    private LockBackend backend;

    @BeforeEach
    void connect() {
        Config config = new Config().setNettyThreads(2);
        config.useSingleServer().setAddress(balancer.url()).setConnectionMinimumIdleSize(CONNECTIONS);
        client = Redisson.create(config);
        backend = RedissonLockBackend.of(client);
        introduce(backend, "connected");
    }

    @AfterEach
    void stop() {
        backend.close();
        client.shutdown();
        balancer.close();
        operator.close();
        server.close();
    }

    @ParameterizedTest
    @CsvSource({"yes, READONLY", "no, MASTERDOWN"})
    void connectionsToAServerThatHasBecomeAReplicaAreReplaced(String servesStaleData, String error) {
        try (RedisServer next =
                RedisServer.start(RedisServerOptions.DEFAULTS.withConfigLine("repl-diskless-sync-delay 60"))) {
            operator.configSet("replica-serve-stale-data", servesStaleData);
            operator.replicaof(next.host(), next.port());
            balancer.moveTo(next);

            assertThat(failure(() -> backend.tryAcquire(fresh("refused")))).hasMessageContaining(error);

            assertThat(failure(() -> backend.tryAcquire(fresh("moved"))))
                    .as("the next request reaches the new master, which waits for the holders")
                    .hasMessageContaining("has restarted or was replaced");
            granted(backend, fresh("moved"));
        }
    }

    @Test
    void connectionsThatTheServerHasClosedCostNoRequest() {
        int before = balancer.openedConnections();
        operator.clientKill(ClientKillParams.clientKillParams().type(ClientType.NORMAL));
        until(LIMIT, () -> balancer.openedConnections() > before + CONNECTIONS);

        token(backend.tryAcquire(fresh("later")));
    }

    @Test
    void oneMissingAnswerReplacesAllConnectionsThatWereDroppedSilently() {
        int before = balancer.openedConnections();
        balancer.dropOpenConnections();

        assertThat(failure(() -> backend.tryAcquire(fresh("lost").withAnswerWithin(Duration.ofMillis(500))))
                        .outcome())
                .isEqualTo(Outcome.UNKNOWN);

        until(LIMIT, () -> balancer.openedConnections() >= before + CONNECTIONS);
        for (int i = 0; i < CONNECTIONS; i++) {
            token(backend.tryAcquire(fresh("later " + i)));
        }
    }

    @Test
    void aBatchOfRenewalsReportsTheErrorOfTheServer() {
        List<LockRequest> held = List.of(fresh("one"), fresh("two"));
        held.forEach(request -> token(backend.tryAcquire(request)));
        BatchRenewal renewal = backend.feature(BatchRenewal.class).orElseThrow();
        assertThat(renewal.renewAll(held)).containsOnly(new RenewResult.Answered(Ownership.HELD));
        operator.configSet("min-replicas-to-write", "1");

        assertThat(renewal.renewAll(held.stream()
                        .map(request -> withTtl(request, Duration.ofHours(1)))
                        .toList()))
                .hasSize(2)
                .extracting(result -> ((RenewResult.Failed) result).failure())
                .allSatisfy(failure -> {
                    assertThat(failure).hasMessageContaining("NOREPLICAS");
                    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
                });
    }
}
