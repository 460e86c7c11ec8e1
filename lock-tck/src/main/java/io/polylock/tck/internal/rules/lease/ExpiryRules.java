// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.EarlyExpiry;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.variant.FreeLock;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** EXP: the TTL of a lock in the store. */
@BackendRule
public abstract class ExpiryRules extends RuleGroup {

    /** The longest time for which a lock may stay taken after the end of its TTL. A TTL rounded up to seconds exceeds it. */
    public static final Duration GRACE = Duration.ofMillis(400);

    /** Memcached reads more than 30 days as a date, also if a backend has only rounded 30 days up. */
    static final List<Duration> LONG_TTLS = List.of(Duration.ofDays(365), Duration.ofDays(30));

    @Test
    @OnEveryFreeLock
    @DisplayName(
            "EXP-1 MUST keep a lock for its TTL, exact to a fraction of a second, and then free it without a request from any client")
    void exp1_keepsTheLockForItsTtl() throws Exception {
        LockBackend backend = environment().backend();
        if (environment().variant().freeLock() == FreeLock.NEW) {
            EarlyExpiry.checkIfLagging(this, backend, EarlyExpiry.Start.ACQUIRE);
        }
        Duration ttl = Duration.ofMillis(1_400); // 1 s if rounded down to seconds, 2 s if rounded up
        String name = freeLock(backend);
        long start = time().nanos();
        acquire(backend, name, ttl);
        long granted = time().nanos();
        for (Duration at : new Duration[] {Duration.ofMillis(700), Duration.ofMillis(1_200)}) {
            time().elapse(at.minus(time().since(start)));
            assertInstanceOf(
                    Acquisition.Contended.class,
                    time().observe(
                                    start,
                                    ttl,
                                    () -> backend.tryAcquire(environment().request(name, ttl))),
                    "a lock of " + ttl + " was free after " + at
                            + ": the TTL is rounded down to seconds, or has another unit");
        }
        time().outlast(ttl.plus(GRACE).minus(time().since(granted)));
        assertTrue(
                environment().isFree(backend, name),
                "a lock of " + ttl + " is still taken " + GRACE + " after its end");
    }

    @Test
    @OnEveryFreeLock
    @DisplayName(
            "EXP-2 MUST grant an expired lock to the first request, even from a client that never saw the previous holder")
    void exp2_theFirstRequestTakesAnExpiredLock() {
        String name = freeLock(environment().backend());
        acquire(environment().backend(), name, Duration.ofMillis(100));
        time().outlast(Duration.ofMillis(250));

        assertGranted(environment().backend().tryAcquire(environment().request(name, TestTime.LONG_TTL)));
    }

    @Test
    @OnEveryFreeLock
    @DisplayName(
            "EXP-3 MUST accept every TTL from 10 ms to 365 days, including fractions of a millisecond, and MUST NOT keep a lock for a shorter time")
    void exp3_acceptsEveryTtl() throws Exception {
        LockBackend backend = environment().backend();
        String longest = freeLock(backend);
        for (Duration ttl : LONG_TTLS) {
            LockRequest owner = acquire(backend, longest, ttl);
            assertKeptLong(this, backend, owner);
            assertHeld(backend.release(owner));
        }

        // a store may write a round number with an exponent, and then refuse it as a TTL
        assertHeld(backend.release(acquire(backend, longest, Duration.ofSeconds(100_000))));

        String shortest = freeLock(backend);
        acquire(backend, shortest, Duration.ofMillis(10));
        time().outlast(GRACE);
        assertTrue(environment().isFree(backend, shortest), "a lock of 10 ms is still taken after " + GRACE);

        Duration odd = time().scaled(Duration.ofMillis(40)).plusNanos(999_999);
        List<Duration> kept = new ArrayList<>();
        for (String name : freeLocks(backend, samplesOfShortTtl(time()))) {
            kept.add(measureTtl(backend, name, odd));
            assertAtLeast(odd, kept, "the time for which a lock was kept");
        }
    }

    /** One sample is enough with a lag, because each lasts for seconds and {@link EarlyExpiry} looks closer. */
    static int samplesOfShortTtl(TestTime time) {
        return time.lag().isZero() ? 8 : 1;
    }

    /** Checks a lock that has just got one of the {@link #LONG_TTLS}. */
    static void assertKeptLong(RuleGroup rule, LockBackend backend, LockRequest owner) {
        String lock = "a lock of " + owner.ttl().toDays() + " days";
        assertInstanceOf(
                        Acquisition.Contended.class,
                        backend.tryAcquire(
                                rule.environment().request(owner.name().value(), TestTime.LONG_TTL)),
                        lock
                                + " was free at once: its TTL overflows, or the store reads a TTL of more than 30 days as a date")
                .freeIn()
                .ifPresent(left -> assertTrue(
                        left.compareTo(owner.ttl().minusDays(1)) > 0, "the remaining TTL of " + lock + " is " + left));
    }

    /** Returns the time from before a lock was acquired until after another owner got it, which must not be less than the TTL. */
    private Duration measureTtl(LockBackend backend, String name, Duration ttl) {
        long start = time().nanos();
        grantWithinTtl(backend, environment().request(name, ttl));
        time().elapse(ttl.minusMillis(5).minus(time().since(start)));
        acquireWhenFree(backend, name, TestTime.LONG_TTL, Duration.ofNanos(100_000));
        return time().since(start);
    }

    @Test
    @OnEveryFreeLock
    @DisplayName("EXP-4 MUST judge expiry by the store's clock alone, whatever the client's wall clock shows")
    void exp4_expiryIgnoresTheClientsClock() {
        LockBackend backend = environment().backend();
        String name = freeLock(backend);
        acquire(backend, name, TestTime.LONG_TTL);

        for (Duration offset : new Duration[] {Duration.ofHours(1), Duration.ofHours(-2)}) {
            time().moveBackendWallClock(offset);
            assertContended(backend.tryAcquire(environment().request(name, TestTime.LONG_TTL)));

            String other = freeLock(backend);
            long start = time().nanos();
            Duration ttl = Duration.ofMillis(100);
            acquire(backend, other, ttl);
            assertContended(time().observe(
                            start, ttl, () -> backend.tryAcquire(environment().request(other, TestTime.LONG_TTL))));
            time().outlast(Duration.ofMillis(150));
            acquire(backend, other, TestTime.LONG_TTL);
        }
    }

    @Test
    @OnEveryFreeLock
    @DisplayName("EXP-5 MUST report the remaining time of a lock in the unit in which its TTL was given")
    void exp5_reportsTheRemainingTtlInItsUnit() throws Exception {
        LockBackend backend = environment().backend();
        String name = freeLock(backend);
        long start = time().nanos();
        acquire(backend, name, TestTime.LONG_TTL);
        for (Duration pause : List.of(Duration.ZERO, Duration.ofMillis(400))) {
            time().elapse(pause);
            Acquisition.Contended refused =
                    assertContended(backend.tryAcquire(environment().request(name, TestTime.LONG_TTL)));
            Duration took = time().since(start);

            refused.freeIn()
                    .ifPresent(left -> assertTrue(
                            left.compareTo(TestTime.LONG_TTL.plus(time().lag())) <= 0
                                    && left.compareTo(TestTime.LONG_TTL
                                                    .minus(time().lag())
                                                    .minus(took)
                                                    .minusMillis(1))
                                            >= 0,
                            "a lock of " + TestTime.LONG_TTL + " that was acquired " + took
                                    + " ago has a remaining TTL of " + left));
        }
    }
}
