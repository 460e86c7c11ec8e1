// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisServer;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** A request that has not reached its connection when the backend gives up is not applied, neither then nor later. */
@Timeout(60)
class NotSentIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final RedisServer server = RedisServer.start();
    private final RedissonClient client = Redisson.create(withOneConnection());
    private final LockBackend backend = RedissonLockBackend.of(client);

    /** Too short for Redisson's own timers, which have steps of 100 ms. */
    private final LockRequest request = fresh("wanted").withAnswerWithin(Duration.ofMillis(20));

    private Config withOneConnection() {
        Config config = RedissonFixture.config(server.url()).setNettyThreads(1);
        config.useSingleServer().setConnectionPoolSize(1).setConnectionMinimumIdleSize(1);
        return config;
    }

    @AfterEach
    void stop() {
        backend.close();
        client.shutdown();
        server.close();
    }

    @Test
    void aRequestThatWaitsForAConnectionIsNotApplied() {
        granted(backend, fresh("warm"));
        BlockedConnections blocked = new BlockedConnections(server.url(), 1);
        blocked.block(client);

        for (int i = 0; i < 5; i++) {
            assertThat(failure(() -> backend.tryAcquire(request)).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        }

        blocked.unblock();
        granted(backend, fresh("wanted"));
    }

    @Test
    void aRequestThatWaitsForTheNetworkThreadIsNotAppliedLater() throws Exception {
        granted(backend, fresh("warm"));
        CompletableFuture<Boolean> busy = new CompletableFuture<>();
        CompletableFuture<Boolean> free =
                new CompletableFuture<Boolean>().completeOnTimeout(false, LIMIT.toSeconds(), TimeUnit.SECONDS);
        ((Redisson) client).getServiceManager().getGroup().execute(() -> {
            busy.complete(true);
            free.join();
        });
        busy.get(LIMIT.toSeconds(), TimeUnit.SECONDS);

        Outcome outcome = failure(() -> backend.tryAcquire(request)).outcome();
        free.complete(true);

        granted(backend, fresh("wanted"));
        assertThat(outcome).isEqualTo(Outcome.NOT_APPLIED);
    }
}
