// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LeaseWatchTest {

    @Test
    @Tag("gate")
    void aStepOfTheClockIntoTheLastThirdWaitsForTheRenewal() throws Exception {
        VirtualClock clock = new VirtualClock();
        Duration third = Duration.ofSeconds(10);
        try (LockManager locks = LockManager.of(
                        MemoryLockBackend.of(MemoryStore.on(new VirtualClock())),
                        ManagerOptions.DEFAULTS.withClock(clock));
                Lease lease = locks.lock("job").tryAcquire().orElseThrow()) {
            LeaseWatch watch = new LeaseWatch(lease);
            assertThat(watch.remainingAfterClockStep(third)).isGreaterThan(third);

            clock.moveWallClock(Duration.ofSeconds(21));
            CompletableFuture<Duration> remaining =
                    CompletableFuture.supplyAsync(() -> watch.remainingAfterClockStep(third));
            Eventually.until(third, () -> {
                clock.advance(Duration.ZERO);
                return remaining.isDone();
            });

            assertThat(remaining.join()).isGreaterThan(third);
        }
    }
}
