// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A quorum of two Redis servers and a PostgreSQL server. */
@Timeout(120)
@Tag("failover")
class MixedQuorumIT {

    private static final Duration TTL = Duration.ofSeconds(3);

    /** New Redis servers count only after the longest TTL. */
    private static final Duration SOON = Duration.ofSeconds(30);

    private RedisServer redis;
    private PostgresServer postgres;
    private RedisServer another;

    @BeforeEach
    void start() {
        redis = RedisServer.start();
        postgres = PostgresServer.start();
        another = RedisServer.start();
    }

    @AfterEach
    void stop() {
        redis.close();
        postgres.close();
        another.close();
    }

    @Test
    void itIsOneLock() throws Exception {
        useWhile(() -> {});
    }

    @Test
    void aRedisMayBeStopped() throws Exception {
        useWhile(redis::kill);
    }

    @Test
    void thePostgresMayBeStopped() throws Exception {
        useWhile(postgres::kill);
    }

    /** Two managers acquire the lock one after the other, and the event happens while the first one holds it. */
    private void useWhile(Runnable event) throws InterruptedException {
        String url = "redlock:" + redis.url() + ";" + postgres.url() + "&polylock.createTable=true;" + another.url()
                + ";tokens=unfenced;nodeDeadline=1000;maxSkew=0;maxTtl=" + TTL.toMillis();
        try (LockManager first = LockManager.open(url);
                LockManager others = LockManager.open(url)) {
            DistributedLock lock = others.lock("orders/42").withTtl(TTL);
            Lease lease = first.lock("orders/42").withTtl(TTL).acquire(SOON);
            assertThat(lease.fencingToken()).isEmpty();
            assertThat(lock.tryAcquire()).isEmpty();

            event.run();

            awaitRenewal(lease);
            assertThat(lock.tryAcquire()).isEmpty();
            assertThat(lease.release()).isEqualTo(ReleaseOutcome.RELEASED);
            try (Lease next = lock.acquire(SOON)) {
                assertThat(next.isHeld()).isTrue();
            }
        }
    }

    private static void awaitRenewal(Lease lease) {
        Duration left = lease.remaining();
        while (lease.remaining().compareTo(left) <= 0) {
            assertThat(lease.isHeld())
                    .as("whether it is held until it is renewed")
                    .isTrue();
            LockSupport.parkNanos(1_000_000);
        }
    }
}
