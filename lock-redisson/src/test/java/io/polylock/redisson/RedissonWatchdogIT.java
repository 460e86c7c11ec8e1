// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.ANSWER_WITHIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.servers.RedisServer;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.renewal.LockRenewalScheduler;

/**
 * The watchdog of a client renews every {@code RLock} that was acquired without a lease time. It must not renew leases of this
 * backend.
 */
@Timeout(60)
@Tag("gate")
class RedissonWatchdogIT {

    /** The watchdog renews three times in this time. */
    private static final Duration WATCHDOG = Duration.ofMillis(300);

    private static final Duration TTL = WATCHDOG.multipliedBy(5);

    private RedisServer server;
    private RedissonClient client;

    @BeforeEach
    void start() {
        server = RedisServer.start();
        Config config = new Config();
        config.setLockWatchdogTimeout(WATCHDOG.toMillis()).useSingleServer().setAddress(server.url());
        client = Redisson.create(config);
    }

    @AfterEach
    void stop() {
        client.shutdown();
        server.close();
    }

    @Test
    void aLeaseWithoutRenewalEndsWithItsTtl() throws Exception {
        try (LockManager locks = LockManager.of(RedissonLockBackend.of(client))) {
            long start = System.nanoTime();
            Lease lease = locks.lock("leased").withTtl(TTL).withoutRenewal().acquire(ANSWER_WITHIN);

            assertThat(lease.isHeld()).isTrue();
            assertThat(renewals()).as("tasks of the watchdog").isEmpty();
            until(TTL.plus(Duration.ofSeconds(30)), () -> {
                assertThat(client.getLock("leased").remainTimeToLive())
                        .as("the TTL of the record")
                        .isLessThanOrEqualTo(TTL.toMillis());
                return client.getKeys().countExists("leased") == 0;
            });
            assertThat(Duration.ofNanos(System.nanoTime() - start))
                    .as("from before the request to the end of the record")
                    .isGreaterThan(TTL.minus(WATCHDOG));
            assertThat(renewals()).as("tasks of the watchdog").isEmpty();
        }
    }

    /** Shows that the test above reads the right field. */
    @Test
    void anRLockIsRenewedByTheWatchdog() throws Exception {
        RLock lock = client.getLock("plain");
        lock.lock();

        assertThat(renewals()).as("tasks of the watchdog").hasSize(1);
    }

    /** Redisson creates a task for the renewals when the first lock has to be renewed. */
    private List<Object> renewals() throws ReflectiveOperationException {
        LockRenewalScheduler watchdog =
                ((Redisson) client).getCommandExecutor().getServiceManager().getRenewalScheduler();
        List<Object> tasks = new ArrayList<>();
        for (Field field : LockRenewalScheduler.class.getDeclaredFields()) {
            if (field.getType() == AtomicReference.class) {
                field.setAccessible(true);
                Object task = ((AtomicReference<?>) field.get(watchdog)).get();
                if (task != null) {
                    tasks.add(task);
                }
            }
        }
        return tasks;
    }
}
