// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.ThreadLocks;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.memory.VirtualClock;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.TestRequests;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.redisson.Redisson;
import org.redisson.api.RKeys;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;

/**
 * Runs seeded sequences of calls of two threads on an {@code RLock} and on its replacement from the manual. Time passes on the virtual
 * clock of the manager, and by shortening both keys.
 */
@Tag("gate")
@SuppressWarnings("LockNotBeforeTry") // The sequences omit unlocks on purpose.
class RLockComparisonIT {

    /** Longer than a sequence, so that neither side needs a renewal. */
    private static final Duration WATCHDOG = Duration.ofHours(20);

    private static final List<Duration> LEASE_TIMES = List.of(Duration.ofMinutes(10), Duration.ofMinutes(25), WATCHDOG);
    private static final Duration STEP = Duration.ofMinutes(7);
    private static final long TOLERANCE_MILLIS = 50_000;

    /** Each has a line in "What behaves differently". Any other difference fails the test. */
    private enum Difference {
        ONE_CALL_FAILS("**After a loss, the next call of that thread fails**"),
        UNLOCK_REPORTS_THE_LOSS("`LeaseLostException`"),
        DELETION_IS_SEEN_LATER("**A deleted key**"),
        NEVER_SHORTENED("never shortens"),
        UNLOCK_DOES_NOT_EXTEND("an inner `unlock()`");

        private final String line;

        Difference(String line) {
            this.line = line;
        }
    }

    private final VirtualClock clock = new VirtualClock();
    private final RedisServer server = RedisServer.start();
    private final RedissonClient redisson =
            Redisson.create(RedissonFixture.config(server.url()).setLockWatchdogTimeout(WATCHDOG.toMillis()));
    private final RKeys keys = redisson.getKeys();
    private final LockManager manager = LockManager.of(
            RedissonLockBackend.of(redisson),
            ManagerOptions.DEFAULTS
                    .withClock(clock)
                    .withAnswerWithin(TestRequests.ANSWER_WITHIN)
                    .withCloseGrace(Duration.ZERO));
    private final ThreadLocks locks = ThreadLocks.of(manager, lock -> lock.withTtl(WATCHDOG));
    private final List<ExecutorService> threads =
            List.of(Executors.newSingleThreadExecutor(), Executors.newSingleThreadExecutor());
    private final Set<Difference> found = ConcurrentHashMap.newKeySet();

    @AfterEach
    void close() throws Exception {
        try (server) {
            threads.forEach(ExecutorService::shutdownNow);
            clock.join(
                    clock.fork(() -> {
                        manager.close();
                        return true;
                    }),
                    WATCHDOG);
            redisson.shutdown();
        }
    }

    @Test
    void theManualNamesEachDifference() throws Exception {
        for (int seed = 0; seed < 60; seed++) {
            assertThatCode(new Sequence(seed)::run).as("seed " + seed).doesNotThrowAnyException();
        }

        assertThat(found).containsExactlyInAnyOrder(Difference.values());
        String page = Files.readString(Path.of(System.getProperty("polylock.root"), "docs", "migrating.md"));
        assertThat(page.substring(page.indexOf("## What behaves differently")))
                .contains(found.stream().map(difference -> difference.line).toList());
    }

    private final class Sequence {

        private final Random random;
        private final String name;
        private final RLock old;

        /** The leases whose loss has failed a call, or was shown by the guard. */
        private final Set<Lease> reported = new HashSet<>();

        Sequence(int seed) {
            this.random = new Random(seed);
            this.name = "ported " + seed;
            this.old = redisson.getLock("old " + seed);
        }

        void run() throws Exception {
            List<BestEffort.Step> steps = List.of(
                    this::take,
                    this::take,
                    this::take,
                    this::unlock,
                    this::guardedUnlock,
                    this::passTime,
                    this::passTime,
                    this::deleteKeys);
            for (int i = 0; i < 40; i++) {
                on(threads.get(random.nextInt(2)), steps.get(random.nextInt(steps.size())));
                for (ExecutorService thread : threads) {
                    on(
                            thread,
                            () -> assertThat(heldLease().isPresent())
                                    .as("is inside")
                                    .isEqualTo(old.isHeldByCurrentThread()));
                }
                assertThat(keys.remainTimeToLive(name))
                        .as("the TTL")
                        .isCloseTo(old.remainTimeToLive(), Offset.offset(TOLERANCE_MILLIS));
            }
            for (ExecutorService thread : threads) {
                on(thread, () -> {
                    while (old.isHeldByCurrentThread()) {
                        unlock();
                    }
                });
            }
            assertThat(keys.countExists(name, old.getName())).isZero();
        }

        private void take() throws InterruptedException {
            Duration time = LEASE_TIMES.get(random.nextInt(LEASE_TIMES.size()));
            boolean isRenewed = time.equals(WATCHDOG);
            boolean expected = isRenewed ? old.tryLock() : old.tryLock(0, time.toSeconds(), TimeUnit.SECONDS);
            Lock ported = (isRenewed
                            ? locks
                            : ThreadLocks.of(manager, lock -> lock.withTtl(time).withoutRenewal()))
                    .lock(name);
            if (lostLease().filter(reported::add).isPresent()) {
                found.add(Difference.ONE_CALL_FAILS);
                if (random.nextBoolean()) {
                    assertThat(ported.tryLock()).isFalse();
                } else {
                    assertThatThrownBy(ported::lock).isInstanceOf(LeaseLostException.class);
                }
            }
            if (expected && random.nextBoolean()) {
                ported.lock();
            } else {
                assertThat(ported.tryLock(0, TimeUnit.SECONDS)).isEqualTo(expected);
            }
            // A renewed lock has no end, whatever its TTL is at the moment.
            if (lead() > 0 || (expected && keys.remainTimeToLive(name) > WATCHDOG.toMillis() / 2)) {
                align(Difference.NEVER_SHORTENED);
            }
        }

        private void unlock() {
            if (old.isHeldByCurrentThread()) {
                old.unlock();
                locks.lock(name).unlock();
                align(Difference.UNLOCK_DOES_NOT_EXTEND);
                return;
            }
            assertThatThrownBy(old::unlock).isInstanceOf(IllegalMonitorStateException.class);
            boolean isLost = lostLease().isPresent();
            assertThatThrownBy(() -> IntStream.range(0, isLost ? 40 : 1)
                            .forEach(depth -> locks.lock(name).unlock()))
                    .isInstanceOf(isLost ? LeaseLostException.class : IllegalMonitorStateException.class);
            if (isLost) {
                found.add(Difference.UNLOCK_REPORTS_THE_LOSS);
            }
        }

        private void guardedUnlock() {
            assertThat(locks.isHeldByCurrentThread(name)).isEqualTo(old.isHeldByCurrentThread());
            lostLease().ifPresent(reported::add);
            if (old.isHeldByCurrentThread()) {
                unlock();
            }
        }

        private void passTime() {
            for (String key : List.of(name, old.getName())) {
                setTtl(key, keys.remainTimeToLive(key) - STEP.toMillis());
            }
            clock.advance(STEP);
        }

        /** The extension stands in for the next renewal. So does {@code forceUnlock}, which also ends the RLock's watchdog. */
        private void deleteKeys() {
            heldLease().ifPresent(lease -> {
                keys.delete(name);
                old.forceUnlock();
                if (lease.isHeld() != old.isHeldByCurrentThread()) {
                    found.add(Difference.DELETION_IS_SEEN_LATER);
                }
                assertThatThrownBy(() -> manager.lock(name).extend(lease)).isInstanceOf(LeaseLostException.class);
            });
        }

        /** Gives the RLock the TTL of its replacement, so that the sequence can go on. */
        private void align(Difference difference) {
            if (keys.countExists(name, old.getName()) == 2 && Math.abs(lead()) > TOLERANCE_MILLIS) {
                found.add(difference);
                setTtl(old.getName(), keys.remainTimeToLive(name));
            }
        }

        private long lead() {
            return keys.remainTimeToLive(name) - old.remainTimeToLive();
        }

        private Optional<Lease> heldLease() {
            return locks.lease(name).filter(Lease::isHeld);
        }

        private Optional<Lease> lostLease() {
            return locks.lease(name).filter(lease -> !lease.isHeld());
        }
    }

    private void setTtl(String key, long millis) {
        server.ask("PEXPIRE", key, Long.toString(millis));
    }

    private static void on(ExecutorService thread, BestEffort.Step step) throws Exception {
        thread.submit(() -> {
                    step.run();
                    return true;
                })
                .get(1, TimeUnit.MINUTES);
    }
}
