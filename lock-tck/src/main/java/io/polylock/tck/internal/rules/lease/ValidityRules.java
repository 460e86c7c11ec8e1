// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.spi.LockBackend;
import io.polylock.tck.history.Hold;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** HON: the validity of a lease, for which its holder may rely on it. */
@ManagerRule
public abstract class ValidityRules extends RuleGroup {

    /** Delays the answer. The store processes the request at once. */
    private FaultyBackend.Fault slow(Duration delay) {
        return new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                T answer = request.get();
                time().elapse(delay);
                return answer;
            }
        };
    }

    /** As {@link #slow(Duration)}, and records when the last request that was answered had been sent. */
    private FaultyBackend.Fault slow(Duration delay, AtomicLong lastSent) {
        return new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                long sent = time().nanos();
                T answer = slow(delay).around(request);
                lastSent.set(sent);
                return answer;
            }
        };
    }

    private void assertCountedFrom(AtomicLong sent, Duration ttl, Lease lease) {
        long now = time().nanos();
        Duration remaining = lease.remaining();
        Duration most = ttl.minus(drift(ttl)).minusNanos(now - sent.get());
        assertTrue(
                remaining.isZero() || remaining.compareTo(most) <= 0,
                remaining + " is more than TTL - drift - time since the request = " + most);
    }

    @Test
    @DisplayName(
            "HON-1 MUST report a validity of at least the TTL minus the drift minus the measured duration of the request")
    void hon1_reportsTheWholeValidity() throws Exception {
        LockManager manager = environment().manager();
        Duration ttl = Duration.ofSeconds(20);
        List<Duration> reported = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            long start = time().nanos();
            Lease lease = assertAcquired(environment()
                    .lockWithoutRenewal(manager, environment().newLockName(), ttl)
                    .tryAcquire());
            Duration remaining = lease.remaining();
            reported.add(remaining.plus(time().since(start)));
            lease.close();
        }
        assertAtLeast(
                ttl.minus(drift(ttl)).minusNanos(2_000), reported, "the validity plus the duration of the request");
    }

    @Test
    @DisplayName(
            "HON-2 MUST NOT report a validity of more than the TTL minus the drift, counted from before the request was sent")
    void hon2_reportsNoMoreThanTheValidity() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        LockManager manager = environment().manager(backend);
        Duration ttl = Duration.ofSeconds(20);
        AtomicLong sent = new AtomicLong();
        backend.onAcquire = slow(Duration.ofMillis(300), sent);

        Lease lease = acquireShortLease(manager, environment().newLockName(), ttl);

        assertCountedFrom(sent, ttl, lease);
    }

    @Test
    @OnEveryFreeLock
    @DisplayName("HON-3 MUST NOT report a lease as held after the store has granted the lock to another owner")
    void hon3_theValidityEndsBeforeTheLock() throws Exception {
        LockBackend other = environment().backend();
        LockManager manager = environment().manager();
        Duration ttl = time().scaled(Duration.ofMillis(250));
        Duration end = time().scaled(Duration.ofMillis(15));

        boolean sawTheEnd = false;
        for (String name : freeLocks(other, 3)) {
            Lease lease = acquireShortLease(manager, name, ttl);
            long endBegins = leases().validUntil(lease) - end.toNanos();

            for (long sent = time().nanos(); !leases().isTakenOver(lease, other); sent = time().nanos()) {
                sawTheEnd |= sent - endBegins >= 0;
                assertTrue(
                        time().since(endBegins).compareTo(TestTime.TIMEOUT.plus(time().lag())) < 0,
                        "the lock did not become free");
                // halves the distance to the end of the validity, and polls from there
                Duration pause = Duration.ofNanos(Math.max(200_000, (endBegins - time().nanos()) / 2));
                time().elapse(
                                sawTheEnd && !lease.isHeld()
                                        ? pause.plus(time().lag().dividedBy(200))
                                        : pause);
            }
        }

        if (!sawTheEnd) {
            throw new TooLateException(
                    "no request found the lock taken within " + TestTime.millis(end) + " of the end of a validity");
        }
    }

    @Test
    @DisplayName("HON-4 MUST count the validity of a renewed lease from before the renewal was sent")
    void hon4_aRenewalCountsFromBeforeItWasSent() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        Duration ttl = time().renewedTtl().multipliedBy(4).dividedBy(3);
        AtomicLong lastSent = new AtomicLong();
        backend.onRenew = slow(Duration.ofMillis(300), lastSent);
        Lease lease = acquireRenewableLease(environment().manager(backend), ttl);
        long firstEnd = time().nanos() + ttl.toNanos();

        time().eventually("the lease is renewed", TestTime.TIMEOUT, () -> leases().validUntil(lease) - firstEnd > 0);

        assertCountedFrom(lastSent, ttl, lease);
        leases().assertStillHeld(lease);
        backend.onRenew = FaultyBackend.Fault.NONE;
        // on a worker, because the release may wait for a slow renewal, and a virtual clock must move on for that
        threads().join(threads().start(lease::release), TestTime.TIMEOUT);
    }

    @Test
    @DisplayName(
            "HON-5 MUST NOT return a lease whose validity had ended when the grant arrived, and MUST release its lock")
    void hon5_aLateGrantIsReleased() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        LockManager manager = environment().manager(backend);
        String name = environment().newLockName();
        Duration ttl = Duration.ofSeconds(2);
        backend.onAcquire = slow(Duration.ofMillis(400));

        WorkerThread<Optional<Lease>> late = threads()
                .start(() -> environment()
                        .lockWithoutRenewal(manager, name, ttl)
                        .withMinValidity(Duration.ofMillis(1_700))
                        .tryAcquire());
        assertEquals(
                LockBackendException.class,
                threads().failure(late, TestTime.TIMEOUT).getClass(),
                "the failure after a late grant");
        assertTrue(environment().isFree(environment().backend(), name), "the lock of a late grant was not released");

        backend.onAcquire = slow(Duration.ofMillis(250));
        WorkerThread<Optional<Lease>> expired = threads()
                .start(() -> environment()
                        .lockWithoutRenewal(manager, name, Duration.ofMillis(200))
                        .tryAcquire());
        assertEquals(
                LockBackendException.class,
                threads().failure(expired, TestTime.TIMEOUT).getClass(),
                "the failure after a grant whose validity has ended");
    }

    @Test
    @DisplayName(
            "HON-6 MUST shorten the validity by a step of the wall clock ahead, and MUST report the loss of a lease that it has once reported as not held")
    void hon6_aStepOfTheWallClockShortensTheValidity() throws Exception {
        Lease lease = environment()
                .lockWithoutRenewal(environment().manager(), environment().newLockName(), TestTime.LONG_TTL)
                .acquire(TestTime.TIMEOUT);
        List<LossCause> losses = recordLosses(lease);
        Duration step = TestTime.LONG_TTL.dividedBy(4);

        time().moveWallClock(step);
        assertTrue(lease.isHeld(), "a step of a quarter of the TTL has ended the lease");
        assertTrue(
                lease.remaining().plus(step).compareTo(TestTime.LONG_TTL) < 0,
                "the step has not shortened the validity");

        time().moveWallClock(TestTime.LONG_TTL);
        assertFalse(lease.isHeld(), "the lease is valid although the wall clock moved on by more than its TTL");

        time().moveWallClock(TestTime.LONG_TTL.plus(step).negated());
        assertFalse(lease.isHeld(), "the lease is held again");
        time().eventually("the loss is reported", TestTime.TIMEOUT, () -> !losses.isEmpty());
        lease.release();
    }

    @Test
    @DisplayName("HON-7 MUST NOT extend the validity when the wall clock is set back")
    void hon7_theWallClockDoesNotExtendTheValidity() throws Exception {
        LockManager manager = environment().manager();
        long start = time().nanos();
        Lease lease = acquireShortLease(manager, environment().newLockName(), time().ttl());

        time().moveWallClock(Duration.ofHours(-1));

        assertTrue(time().observe(start, time().ttl().multipliedBy(9).dividedBy(10), lease::isHeld));
        time().elapse(time().ttl());
        assertFalse(lease.isHeld(), "the lease is valid after its TTL");
    }

    @Test
    @DisplayName("HON-8 MUST NOT let the validities of two leases of a lock overlap, even at the shortest TTL")
    void hon8_validitiesDoNotOverlap() {
        String name = environment().newLockName();
        Collection<Hold> history = new ConcurrentLinkedQueue<>();
        int wanted = time().lag().isZero() ? 40 : 3;
        Duration limit = TestTime.TIMEOUT.plus(time().lag().multipliedBy(wanted));
        Duration ttl = time().scaled(Duration.ofMillis(10));
        long start = time().nanos();

        List<WorkerThread<Void>> holders = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            FaultyBackend backend = environment().faultyBackend();
            acquire(backend, environment().newLockName(), TestTime.LONG_TTL); // measures a round trip
            DistributedLock lock =
                    environment().lockWithoutRenewal(environment().manager(backend), name, ttl);
            holders.add(threads().start(() -> {
                while (history.size() < wanted && time().since(start).compareTo(limit) < 0) {
                    long invoked = time().nanos();
                    try {
                        lock.tryAcquire()
                                .map(lease -> leases().hold(invoked, lease))
                                .filter(Hold::lasted)
                                .ifPresent(history::add);
                    } catch (LockBackendException grantedTooLate) {
                        backend.assertNoPromptFailure();
                    }
                    time().pauseBeforeExpiry(Duration.ofNanos(200_000));
                }
                return null;
            }));
        }
        holders.forEach(holder -> threads().join(holder, limit.multipliedBy(6)));

        assertNoFindings(history);
        if (history.size() < wanted) {
            throw new TooLateException(
                    "only " + history.size() + " grants arrived within their TTL of " + TestTime.millis(ttl));
        }
    }
}
