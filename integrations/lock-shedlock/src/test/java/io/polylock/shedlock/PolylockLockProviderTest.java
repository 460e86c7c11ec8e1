// SPDX-License-Identifier: Apache-2.0
package io.polylock.shedlock;

import static io.polylock.shedlock.ProviderRules.job;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import java.time.Duration;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

class PolylockLockProviderTest {

    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration HOUR = Duration.ofHours(1);

    private final VirtualClock clock = new VirtualClock();
    private final MemoryStore store = MemoryStore.on(clock);

    @AutoClose
    private final LockManager manager = openManager();

    @AutoClose
    private final LockManager otherManager = openManager();

    private final LockProvider provider = new PolylockLockProvider(manager);
    private final LockProvider elsewhere = new PolylockLockProvider(otherManager);

    /** The manager does not wait for its leases when it closes, because time stands still then. */
    private LockManager openManager() {
        return LockManager.of(
                MemoryLockBackend.of(store),
                ManagerOptions.DEFAULTS.withClock(clock).withCloseGrace(Duration.ZERO));
    }

    @TestFactory
    Stream<DynamicTest> followsTheRulesOfShedLock() {
        return ProviderRules.on("memory:shedlock");
    }

    @TestFactory
    @Tag("gate")
    Stream<DynamicTest> endsLocksAsShedLockExpects() {
        return ProviderRules.withExpiryOn("memory:shedlock");
    }

    @Test
    void aJobStaysLockedWhileItRuns() {
        SimpleLock lock = provider.lock(job("report", HOUR.multipliedBy(12), Duration.ZERO))
                .orElseThrow();
        clock.advance(HOUR.multipliedBy(11));
        assertThat(elsewhere.lock(job("report", HOUR, Duration.ZERO))).isEmpty();
        lock.unlock();
        assertThat(elsewhere.lock(job("report", HOUR, Duration.ZERO))).isPresent();
    }

    @Test
    void theJobOfAKilledProcessCanRunElsewhereAfter30Seconds() {
        assertThat(provider.lock(job("report", HOUR.multipliedBy(12), Duration.ZERO)))
                .isPresent();
        manager.close(); // without a grace it renews and releases nothing, like a killed process
        clock.advance(TTL.minus(SECOND));
        assertThat(elsewhere.lock(job("report", HOUR, Duration.ZERO))).isEmpty();
        clock.advance(SECOND);
        assertThat(elsewhere.lock(job("report", HOUR, Duration.ZERO))).isPresent();
    }

    @Test
    void aHangingJobIsNotRenewedAfterLockAtMostFor() {
        SimpleLock hanging = provider.lock(job("report", HOUR, Duration.ZERO)).orElseThrow();
        clock.advance(HOUR.minus(SECOND));
        assertThat(elsewhere.lock(job("report", HOUR, Duration.ZERO))).isEmpty();
        clock.advance(SECOND.plus(TTL));
        assertThat(elsewhere.lock(job("report", HOUR, Duration.ZERO))).isPresent();
        hanging.unlock();
    }

    @Test
    void aFastJobStaysLockedForLockAtLeastFor() {
        Duration atLeast = Duration.ofMinutes(14);
        provider.lock(job("report", HOUR, atLeast)).orElseThrow().unlock();
        clock.advance(atLeast.minus(SECOND));
        assertThat(elsewhere.lock(job("report", HOUR, Duration.ZERO))).isEmpty();
        clock.advance(SECOND);
        assertThat(elsewhere.lock(job("report", HOUR, Duration.ZERO))).isPresent();
    }

    @Test
    void aLockCanBeUnlockedOnce() {
        SimpleLock lock = provider.lock(job("report", HOUR, Duration.ZERO)).orElseThrow();
        lock.unlock();
        assertThatThrownBy(lock::unlock).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void anInterruptedThreadGetsNoLockAndStaysInterrupted() {
        Thread.currentThread().interrupt();
        assertThat(provider.lock(job("report", HOUR, Duration.ZERO))).isEmpty();
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void aFailureOfTheStoreIsNotTakenForALockedJob() {
        store.setNetwork(MemoryStore.Network.REFUSES);
        assertThatThrownBy(() -> provider.lock(job("report", HOUR, Duration.ZERO)))
                .isInstanceOf(LockBackendException.class);
    }

    private boolean isLocked() {
        return otherManager.holder("report").isPresent();
    }

    @Test
    void anExtendedLockHasTheNewTimes() {
        SimpleLock first = provider.lock(job("report", SECOND, Duration.ZERO)).orElseThrow();

        SimpleLock extended = first.extend(HOUR, TTL.multipliedBy(4)).orElseThrow();

        assertThatThrownBy(first::unlock).isInstanceOf(IllegalStateException.class);
        clock.advance(TTL.multipliedBy(3));
        extended.unlock();
        assertThat(isLocked()).isTrue();
        clock.advance(TTL);
        assertThat(isLocked()).isFalse();
    }

    @Test
    void anExpiredLockIsNotExtended() {
        SimpleLock lock = provider.lock(job("report", SECOND, Duration.ZERO)).orElseThrow();
        clock.advance(SECOND);

        assertThat(lock.extend(HOUR, Duration.ZERO)).isEmpty();
        assertThat(isLocked()).isFalse();
    }

    @Test
    void theKeepAliveProviderKeepsAJobLocked() {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
        try {
            SimpleLock lock = new KeepAliveLockProvider(new PolylockLockProvider(manager), timer)
                    .lock(job("report", HOUR, Duration.ZERO))
                    .orElseThrow();
            for (int i = 0; i < 4; i++) {
                clock.advance(HOUR.dividedBy(2));
                Runnable extension = timer.getQueue().element();
                timer.remove(extension);
                extension.run(); // by this test, because the timer has the real clock
            }

            assertThat(isLocked()).isTrue();
            lock.unlock();
            assertThat(isLocked()).isFalse();
        } finally {
            timer.shutdownNow();
        }
    }

    @Test
    void withoutRenewalAJobStaysLockedThroughAnOutage() {
        SimpleLock lock = new PolylockLockProvider(manager)
                .withoutRenewal()
                .lock(job("report", HOUR, Duration.ZERO))
                .orElseThrow();
        store.setNetwork(MemoryStore.Network.REFUSES);
        clock.advance(HOUR.dividedBy(2));
        store.setNetwork(MemoryStore.Network.UP);

        assertThat(isLocked()).isTrue();
        lock.unlock();
        assertThat(isLocked()).isFalse();
    }

    @Test
    void aMigrationUnlocksTheOldLockIfTheNewStoreFails() {
        try (LockManager old = LockManager.of(MemoryLockBackend.create())) {
            LockProvider both = new MigratingLockProvider(new PolylockLockProvider(old), provider);
            SimpleLock lock = both.lock(job("report", HOUR, Duration.ZERO))
                    .flatMap(first -> first.extend(HOUR, Duration.ZERO))
                    .orElseThrow();
            store.setNetwork(MemoryStore.Network.REFUSES);

            assertThatThrownBy(() -> lock.extend(HOUR, Duration.ZERO)).isInstanceOf(LockBackendException.class);
            lock.unlock();
            assertThatThrownBy(() -> both.lock(job("report", HOUR, Duration.ZERO)))
                    .isInstanceOf(LockBackendException.class);

            assertThat(old.holder("report")).isEmpty();
        }
    }
}
