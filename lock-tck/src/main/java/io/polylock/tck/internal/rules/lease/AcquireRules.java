// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.EarlyExpiry;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.Requests;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.probe.RecordingListener;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.FreeLock;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.opentest4j.AssertionFailedError;

/** ACQ: acquire requests and waits. */
public abstract class AcquireRules extends RuleGroup {

    /** The time before the end of a wait at which the manager asks for the label of the holder. */
    private static final Duration TIME_FOR_LABEL = Duration.ofMillis(50);

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName(
            "ACQ-1 MUST grant a free lock to the first owner token that asks for it, and answer contended to every other owner token")
    void acq1_grantsAFreeLockToOneOwnerOnly() {
        LockBackend first = environment().backend();
        LockBackend second = environment().backend();
        for (String label : List.of("kit", "", "it's; \"--", "\uD83D\uDD12".repeat(255))) {
            String name = freeLock(second);
            LockRequest owner = Requests.withLabel(environment().request(name, TestTime.LONG_TTL), label);
            int length = label.codePointCount(0, label.length());

            Acquisition answer;
            try {
                answer = tryAcquire(first, owner);
            } catch (LockBackendException failure) {
                time().requireNoPauseIfUnanswered(failure);
                throw new AssertionFailedError(
                        "an acquire with a label of " + length + " code points threw " + failure, failure);
            }

            assertInstanceOf(Acquisition.Granted.class, answer, whyNotGranted());
            assertInstanceOf(
                    Acquisition.Contended.class,
                    tryAcquire(second, environment().request(name, TestTime.LONG_TTL)),
                    "a second client got a held lock: the write must require a free lock and be committed,"
                            + " and the owner must be the request's owner token, not the host or the thread");
            assertInstanceOf(
                    Acquisition.Contended.class,
                    first.tryAcquire(environment().request(name, TestTime.LONG_TTL)),
                    "a second owner of one client got a held lock: the owner must be the request's owner token,"
                            + " not the client");
            for (int digit : new int[] {0, 31}) {
                assertInstanceOf(
                        Acquisition.Contended.class,
                        first.tryAcquire(Requests.withSimilarOwner(owner, digit)),
                        "the answer to an owner token that differs from the holder's in digit " + digit
                                + " of 0 to 31");
            }
        }
    }

    private String whyNotGranted() {
        return switch (environment().variant().freeLock()) {
            case NEW -> "a lock that was never held must be granted";
            case RELEASED -> "a lock is still taken after its release: the release must free it, and be committed";
            case EXPIRED ->
                "a lock of " + time().scaled(BRIEF_TTL) + " is still taken " + AFTER_EXPIRY.plus(time().lag())
                        + " after its end:"
                        + " its expiry is missing, has another unit, or is compared with an old time; or it is rounded to seconds,"
                        + " which needs a larger lag in expiryLag() or --expiry-lag";
        };
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName(
            "ACQ-2 MUST change nothing when it answers contended, and MUST NOT report more time than is left of the holder's TTL")
    void acq2_contendedChangesNothing() {
        LockBackend backend = environment().backend();
        String name = freeLock(backend);
        LockRequest holder = acquire(backend, name, TestTime.LONG_TTL);
        long start = time().nanos();
        String before = inspectedHolder(backend, holder.name());

        for (Duration ttl : List.of(Duration.ofHours(10), Duration.ofMillis(10))) {
            assertContended(backend.tryAcquire(Requests.withLabel(environment().request(name, ttl), "refused")));
        }
        time().outlast(Duration.ofMillis(200));

        Duration left = TestTime.LONG_TTL.minus(time().since(start));
        LockRequest last = Requests.withLabel(environment().request(name, TestTime.LONG_TTL), "refused");
        Acquisition.Contended refused = assertInstanceOf(
                Acquisition.Contended.class,
                backend.tryAcquire(last),
                "a held lock has become free: a contended request has changed its TTL");
        refused.freeIn().ifPresent(freeIn -> {
            assertTrue(
                    freeIn.compareTo(left.plusMillis(100).plus(time().lag())) <= 0,
                    "freeIn is " + freeIn + ", but " + left
                            + " of the TTL remains: a contended request has changed its TTL, or the expiry is wrong");
            assertFalse(freeIn.isNegative() || freeIn.isZero(), "freeIn " + freeIn + " of a held lock is not positive");
        });
        assertEquals(
                before,
                inspectedHolder(backend, holder.name()),
                "the holder that inspection shows after refused attempts");
        assertHeld(backend.release(holder));
        acquire(backend, name, TestTime.LONG_TTL);
    }

    /** Returns the properties of the holder that do not change with time; an empty text if the backend has no inspection. */
    private static String inspectedHolder(LockBackend backend, LockName name) {
        return backend.feature(Inspection.class)
                .flatMap(inspection -> inspection.inspect(name, TestTime.TIMEOUT))
                .map(holder -> "owner " + holder.ownerHint() + ", label " + holder.label() + ", token "
                        + holder.fencingToken())
                .orElse("");
    }

    @Test
    @ManagerRule
    @OnEveryFreeLock
    @DisplayName("ACQ-3 MUST NOT grant a lock a second time to a thread that already holds it")
    void acq3_isNotReentrant() throws Exception {
        LockManager manager = environment().manager();
        DistributedLock lock =
                environment().lockWithoutRenewal(manager, freeLock(environment().backend()), TestTime.LONG_TTL);

        try (Lease lease = assertAcquired(lock.tryAcquire())) {
            assertTrue(lock.tryAcquire().isEmpty(), "the thread that holds the lock acquired it again");
            assertTrue(lease.isHeld());
        }
        assertAcquired(lock.tryAcquire()).close();
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName(
            "ACQ-4 MUST answer a repeated request with the same owner token like the first: granted, with the same fencing token and a restarted TTL, and one release frees the lock")
    void acq4_aRepeatedRequestGetsTheSameAnswer() throws Exception {
        LockBackend backend = environment().backend();
        Duration ttl = time().ttl();
        LockRequest request = environment().request(freeLock(backend), ttl);
        long start = time().nanos();
        Acquisition.Granted first = grantWithinTtl(backend, request);
        time().elapse(ttl.dividedBy(2));

        long restarted = time().nanos();
        assertEquals(
                first,
                time().observe(
                                start,
                                ttl,
                                () -> backend.tryAcquire(request),
                                again -> assertNoSmallerToken(first, again)),
                "a repeated request must be answered like the first one");
        time().elapse(ttl.multipliedBy(3).dividedBy(4));

        LockRequest other = environment().request(request.name().value(), ttl);
        assertContended(time().observe(restarted, ttl, () -> backend.tryAcquire(other)));
        assertHeldWithin(restarted, ttl, () -> backend.release(request));
        assertEquals(
                Ownership.ABSENT, backend.release(request), "the second release; the lock must not be counted twice");

        LockRequest often = environment().request(freeLock(backend), time().ttl());
        for (int i = 0; i < 10; i++) {
            grantWithinTtl(backend, often);
        }
        time().outlast(time().ttl().plus(ExpiryRules.GRACE));
        assertTrue(
                environment().isFree(backend, often.name().value()),
                "a lock that was requested 10 times is still taken " + ExpiryRules.GRACE
                        + " after the end of the TTL that the last request restarted");
        if (environment().variant().freeLock() == FreeLock.NEW) {
            EarlyExpiry.checkIfLagging(this, backend, EarlyExpiry.Start.REPEATED_ACQUIRE);
        }
    }

    private static void assertNoSmallerToken(Acquisition.Granted first, Acquisition later) {
        if (later instanceof Acquisition.Granted granted) {
            assertTrue(granted.fencingToken().orElse(0) >= first.fencingToken().orElse(0), later + " follows " + first);
        }
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName("ACQ-5 MUST keep locks with different names separate")
    void acq5_locksWithDifferentNamesAreSeparate() {
        LockBackend backend = environment().backend();
        List<String> names = new ArrayList<>(List.of("Aa", "BB", "AaAa", "BBBB", "AaBB", "a", "A", "a ", "a:b", "a/b"));
        names.replaceAll(name -> environment().newLockName() + name);
        int more = environment().variant().freeLock() == FreeLock.NEW ? 200 : 20;
        for (int i = 0; i < more; i++) {
            names.add(environment().newLockName());
        }
        String prefix = environment().newLockName();
        names.addAll(List.of(prefix + "Aa", prefix + "BB", prefix + "aa", prefix + "Aa "));

        prepare(backend, names, environment().variant().freeLock());

        long start = time().nanos();
        List<LockRequest> held = SimilarNames.acquireAll(this, backend, names);

        for (LockRequest request : held) {
            assertEquals(
                    Ownership.HELD,
                    time().observe(start, TestTime.LONG_TTL, () -> backend.release(request)),
                    "a release must free only the lock with exactly its name, and none whose name begins with it");
        }
    }

    @Test
    @ManagerRule
    @DisplayName("ACQ-6 MUST ask the store exactly once, without a pause, when the wait is zero")
    void acq6_aWaitOfZeroIsOneAttempt() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock lock = environment()
                .lockWithoutRenewal(
                        environment().manager(backend), environment().newLockName(), TestTime.LONG_TTL);

        try (Lease lease = lock.acquire(Duration.ZERO)) {
            assertTrue(lease.isHeld());
            assertEquals(1, backend.acquires.get());
            WorkerThread<Lease> other = threads().start(() -> lock.acquire(Duration.ZERO));
            assertInstanceOf(LockTimeoutException.class, threads().failure(other, TestTime.TIMEOUT));
            assertEquals(2, backend.acquires.get());
        }
    }

    @Test
    @ManagerRule
    @DisplayName(
            "ACQ-7 MUST give a released lock to a waiting call without waiting for the end of the released lease's TTL")
    void acq7_aWaiterGetsAReleasedLock() throws Exception {
        String name = environment().newLockName();
        Lease holder = assertAcquired(environment()
                .lockWithoutRenewal(environment().manager(), name, TestTime.LONG_TTL)
                .tryAcquire());
        RecordingListener listener = new RecordingListener();
        DistributedLock wanted = environment()
                .lockWithoutRenewal(environment().manager(environment().backend(), listener), name, TestTime.LONG_TTL);

        WorkerThread<Lease> waiter = threads().start(() -> wanted.acquire(Duration.ofSeconds(30)));
        time().eventually("the call is in the queue", TestTime.TIMEOUT, () -> listener.contended() == 1);
        time().elapse(Duration.ofMillis(300));
        holder.close();

        threads().join(waiter, TestTime.TIMEOUT).close();
    }

    @Test
    @ManagerRule
    @DisplayName("ACQ-8 MUST end a wait at its deadline with no lock held, and report what it knows about the holder")
    void acq8_aWaitEndsAtItsDeadline() throws Exception {
        LockBackend backend = environment().backend();
        String name = environment().newLockName();
        LockRequest holder = acquire(backend, name, TestTime.LONG_TTL);
        FaultyBackend waiting = environment().faultyBackend();
        DistributedLock wanted =
                environment().lockWithoutRenewal(environment().manager(waiting), name, TestTime.LONG_TTL);
        Duration wait = time().scaled(Duration.ofMillis(400));

        inspectedHolder(waiting, holder.name()); // the first such request is slow
        long start = time().nanos();
        WorkerThread<Lease> waiter = threads().start(() -> wanted.acquire(wait));
        LockTimeoutException timeout = assertTimedOut(waiting, threads().failure(waiter, TestTime.TIMEOUT));

        assertTrue(time().since(start).compareTo(wait) >= 0, "the wait ended early, after " + time().since(start));
        assertEquals(name, timeout.lockName());
        timeout.freeIn()
                .ifPresent(left ->
                        assertTrue(left.compareTo(TestTime.LONG_TTL.plus(time().lag())) <= 0, "freeIn " + left));
        Optional<String> label = backend.feature(Inspection.class)
                .flatMap(inspection -> inspection.inspect(holder.name(), TestTime.TIMEOUT))
                .flatMap(Holder::label);
        timeout.holderLabel().ifPresent(shown -> assertEquals(label, Optional.of(shown), "the label of the holder"));
        assertHeld(backend.release(holder));
        boolean free = environment().isFree(backend, name);
        if (!free && waiting.ranOutOfTime()) {
            time().eventually(
                            "the request is undone",
                            TestTime.TIMEOUT.multipliedBy(2),
                            () -> environment().isFree(backend, name));
            throw new TooLateException("a request of the wait reached the store after the release");
        }
        assertTrue(free, "the lock is still taken after the wait ended");
        if (!label.equals(timeout.holderLabel())
                && (waiting.inspectionTimedOut
                        || waiting.ranOutOfTime()
                        || waiting.longestRoundTrip().compareTo(TIME_FOR_LABEL) >= 0)) {
            throw new TooLateException("a request used up the time that the wait leaves for the label of the holder");
        }
        time().assertInTime(
                        label.equals(timeout.holderLabel()), "the wait ended before the label of the holder was read");
    }

    @Test
    @ManagerRule
    @DisplayName("ACQ-9 MUST accept the longest wait that a Duration can express")
    void acq9_aWaitMayBeEndless() throws Exception {
        String name = environment().newLockName();
        Lease holder = assertAcquired(environment()
                .lockWithoutRenewal(environment().manager(), name, TestTime.LONG_TTL)
                .tryAcquire());
        DistributedLock wanted = environment().lockWithoutRenewal(environment().manager(), name, TestTime.LONG_TTL);

        WorkerThread<Lease> waiter = threads().start(() -> wanted.acquire(Duration.ofSeconds(Long.MAX_VALUE)));
        time().elapse(Duration.ofMillis(100));
        assertFalse(waiter.result().isDone(), "the wait ended while the lock was held");
        holder.close();

        threads().join(waiter, TestTime.TIMEOUT).close();
    }

    @Test
    @ManagerRule
    @DisplayName("ACQ-10 MUST NOT limit a wait by the TTL that the caller asks for")
    void acq10_aWaitMayBeLongerThanTheTtl() throws Exception {
        String name = environment().newLockName();
        Lease holder = assertAcquired(environment()
                .lockWithoutRenewal(environment().manager(), name, TestTime.LONG_TTL)
                .tryAcquire());
        DistributedLock wanted =
                environment().lockWithoutRenewal(environment().manager(), name, Duration.ofMillis(200));

        WorkerThread<Lease> waiter = threads().start(() -> wanted.acquire(Duration.ofSeconds(30)));
        time().elapse(Duration.ofMillis(400));
        assertFalse(waiter.result().isDone(), "the wait ended although the lock was held");
        holder.close();

        threads().join(waiter, TestTime.TIMEOUT).release();
    }

    @Test
    @ManagerRule
    @DisplayName(
            "ACQ-11 MUST NOT send more requests during a wait than a poll whose pauses double, apart from one for each release signal, and no more than twenty in 0.8 s")
    void acq11_waitingSendsFewRequests() throws Exception {
        String name = environment().newLockName();
        acquire(environment().backend(), name, TestTime.LONG_TTL);
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock wanted =
                environment().lockWithoutRenewal(environment().manager(backend), name, TestTime.LONG_TTL);

        WorkerThread<Lease> waiter = threads().start(() -> wanted.acquire(Duration.ofMillis(800)));
        threads().failure(waiter, TestTime.TIMEOUT);

        int polls = backend.acquires.get() - backend.signals.get();
        assertTrue(polls <= 10, polls + " requests in 0.8 s, beyond one for each signal");
        assertTrue(
                backend.acquires.get() <= 20,
                backend.acquires.get() + " requests in 0.8 s, because " + backend.signals.get()
                        + " signals came for a held lock");
        assertThrows(LockTimeoutException.class, () -> wanted.acquire(Duration.ZERO));
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName("ACQ-12 MUST take every answer from the store, and not from what the client remembers")
    void acq12_remembersNoAnswer() {
        LockBackend one = environment().backend();
        LockBackend two = environment().backend();
        String name = freeLock(one);
        for (int round = 0; round < 3; round++) {
            LockRequest first = acquire(one, name, TestTime.LONG_TTL);
            assertContended(two.tryAcquire(environment().request(name, TestTime.LONG_TTL)));
            assertHeld(one.renew(first));
            assertContended(tryAcquire(two, environment().request(name, TestTime.LONG_TTL)));
            assertHeld(one.release(first));

            LockRequest second = acquire(two, name, TestTime.LONG_TTL);
            assertContended(one.tryAcquire(environment().request(name, TestTime.LONG_TTL)));
            assertEquals(
                    Ownership.OTHER_OWNER, one.renew(first), "a renewal must compare the owner token in the store");
            assertEquals(
                    Ownership.OTHER_OWNER, one.release(first), "a release must compare the owner token in the store");
            assertHeld(two.release(second));
        }
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName("ACQ-13 MUST store a lock together with its expiry, so that at no moment a lock exists without one")
    void acq13_everyLockHasAnExpiry() {
        LockBackend backend = environment().backend();
        Inspection inspection = environment().feature(environment().backend(), Inspection.class);
        List<String> names = freeLocks(backend, 100);
        AtomicInteger current = new AtomicInteger();
        AtomicBoolean over = new AtomicBoolean();
        WorkerThread<Boolean> observer = threads().start(() -> {
            boolean withoutExpiry = false;
            while (!over.get() && !withoutExpiry) {
                Optional<Holder> holder = inspection.inspect(new LockName(names.get(current.get())), TestTime.TIMEOUT);
                withoutExpiry = holder.isPresent() && holder.get().remaining().isEmpty();
                time().elapse(Duration.ofNanos(20_000));
            }
            return withoutExpiry;
        });

        try {
            for (String name : names) {
                current.set(names.indexOf(name));
                assertHeld(backend.release(acquire(backend, name, TestTime.LONG_TTL)));
            }
        } finally {
            over.set(true);
        }

        assertFalse(threads().join(observer, TestTime.TIMEOUT), "inspection showed a lock without an expiry");
    }

    @Test
    @ManagerRule
    @DisplayName(
            "ACQ-14 MUST NOT keep a lock for a call whose wait ended without it, however close to the deadline the lock became free")
    void acq14_aWaitThatEndedHoldsNothing() throws Exception {
        LockBackend other = environment().backend();
        FaultyBackend backend = environment().faultyBackend();
        // the last undo of a request comes after this timeout, and must come before the rule stops waiting
        LockManager manager =
                environment().manager(backend, options -> options.withAnswerWithin(TestTime.TIMEOUT.dividedBy(2)));
        for (int round = 0; round < 35; round++) {
            // Overtime is no longer than the wait, so only the shortest waits leave a request too little time.
            Duration wait = Duration.ofMillis(round < 30 ? 25 : 1);
            LockRequest holder = acquire(other, environment().newLockName(), TestTime.LONG_TTL);
            DistributedLock wanted =
                    environment().lockWithoutRenewal(manager, holder.name().value(), TestTime.LONG_TTL);
            long start = time().nanos();
            WorkerThread<Optional<Lease>> waiter = threads().start(() -> {
                try {
                    return Optional.of(wanted.acquire(wait));
                } catch (LockTimeoutException | LockBackendException tooLate) {
                    backend.assertNoPromptFailure();
                    return Optional.empty();
                }
            });
            Duration moment = round < 30 ? wait.minusMillis(3).plusNanos(200_000L * round) : wait.dividedBy(2);
            time().elapse(moment.minus(time().since(start)));
            assertHeld(other.release(holder));

            threads().join(waiter, TestTime.TIMEOUT).ifPresent(Lease::close);

            time().eventually(
                            "the lock is free",
                            TestTime.TIMEOUT,
                            () -> environment().isFree(other, holder.name().value()));
        }
    }
}
