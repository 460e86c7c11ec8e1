// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.RedisClient;

/** Renewals while the application holds all connections of its client. */
@Tag("gate")
class BusyPoolIT {

    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final Duration TTL = Duration.ofSeconds(3);

    private final LockRequest request = fresh("orders/42").withAnswerWithin(Duration.ofSeconds(5));
    private RedisServer server;
    private RedisClient client;

    @BeforeEach
    void start() {
        server = RedisServer.start();
        client = RedisClient.create(server.url() + "/3");
        client.getPool().setMaxTotal(1);
    }

    @AfterEach
    void stop() {
        client.close();
        server.close();
    }

    @Test
    void aLeaseOutlastsItsTtlWhileOtherRequestsWaitForThePool() throws InterruptedException {
        try (LockManager locks = LockManager.of(RedisLockBackend.of(client));
                LockManager rival = LockManager.open(server.url() + "/3");
                Lease lease = locks.lock("outer").withTtl(TTL).acquire(PATIENCE)) {
            Lease item = locks.lock("item").acquire(PATIENCE);
            CompletableFuture<LossCause> loss = new CompletableFuture<>();
            lease.onLost(loss::complete);
            try (var _ = client.getPool().getResource()) {
                var _ = item.releaseAsync();

                assertThat(loss).failsWithin(TTL.multipliedBy(2)).withThrowableOfType(TimeoutException.class);
                assertThat(rival.lock("outer").tryAcquire()).isEmpty();
            }
        }
    }

    @Test
    void renewalsAreAnsweredOnAConnectionThatEndsWithTheBackend() {
        try (LockBackend backend = RedisLockBackend.of(client)) {
            granted(backend, request);
            try (var _ = client.getPool().getResource()) {
                assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
                assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(List.of(request)))
                        .containsExactly(new RenewResult.Answered(Ownership.HELD));
            }
            assertThat(connections()).isEqualTo(2);
        }
        Eventually.until(PATIENCE, () -> connections() == 1);
    }

    @Test
    void aRenewalUsesThePoolIfTheServerHasNoRoom() {
        try (LockBackend backend = RedisLockBackend.of(client)) {
            granted(backend, request);
            client.configSet("maxclients", "1");

            assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
            assertThat(client.getPool().getNumActive()).isZero();
        }
    }

    @Test
    void renewalsEndWithTheClient() {
        try (LockBackend backend = RedisLockBackend.of(client)) {
            granted(backend, request);
            assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
            client.close();

            assertThat(failure(() -> backend.renew(request)).outcome()).isEqualTo(Outcome.REFUSED);
        }
    }

    private long connections() {
        return client.info("clients")
                .lines()
                .filter(line -> line.startsWith("connected_clients:"))
                .mapToLong(line -> Long.parseLong(line.split(":", 2)[1]))
                .sum();
    }
}
