// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.failure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.BreaksStore;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.harness.HarnessCapability;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.probe.RecordingListener;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.OnEveryKindOfCall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** FLT: requests with an unknown outcome, and other failures. */
public abstract class UnknownOutcomeRules extends RuleGroup {

    private static LockBackendException assertUnknown(Throwable failure) {
        LockBackendException exception = assertInstanceOf(LockBackendException.class, failure);
        assertEquals(Outcome.UNKNOWN, exception.outcome());
        return exception;
    }

    /** Drops the answers to the first requests. */
    private static FaultyBackend.Fault losingReplies(int count) {
        AtomicInteger left = new AtomicInteger(count);
        return new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                return left.getAndDecrement() > 0 ? FaultyBackend.Fault.LOSE_REPLY.around(request) : request.get();
            }
        };
    }

    @Test
    @ManagerRule
    @DisplayName(
            "FLT-1 MUST NOT report a failed request as acquired or as contended, and MUST NOT run the protected code after it")
    void flt1_aFailureIsNeverAnAnswer() {
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock lock = environment()
                .lockWithoutRenewal(
                        environment().manager(backend), environment().newLockName(), TestTime.LONG_TTL);
        AtomicBoolean ran = new AtomicBoolean();

        for (FaultyBackend.Fault fault :
                new FaultyBackend.Fault[] {FaultyBackend.Fault.LOSE_REQUEST, FaultyBackend.Fault.UNREACHABLE}) {
            backend.onAcquire = fault;
            assertThrows(LockBackendException.class, lock::tryAcquire);
            assertThrows(LockBackendException.class, () -> lock.run(Duration.ZERO, lease -> ran.set(true)));
        }
        assertFalse(ran.get(), "the body ran without the lock");
    }

    @Test
    @ManagerRule
    @DisplayName("FLT-2 MUST undo an acquire request whose answer was lost, long before its TTL ends")
    void flt2_anUnknownAcquireIsUndone() {
        FaultyBackend backend = environment().faultyBackend();
        LockBackend other = environment().backend();
        String name = environment().newLockName();
        DistributedLock lock =
                environment().lockWithoutRenewal(environment().manager(backend), name, TestTime.LONG_TTL);
        backend.onAcquire = FaultyBackend.Fault.LOSE_REPLY;

        assertUnknown(assertThrows(LockBackendException.class, lock::tryAcquire));

        time().eventually(
                        "the lock without a holder is released",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, name));
    }

    @Test
    @ManagerRule
    @DisplayName("FLT-3 MUST try again within the wait when an answer was lost")
    void flt3_aWaitContinuesAfterALostAnswer() {
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock lock = environment()
                .lockWithoutRenewal(
                        environment().manager(backend), environment().newLockName(), TestTime.LONG_TTL);
        backend.onAcquire = losingReplies(1);

        WorkerThread<Lease> waiter = threads().start(() -> lock.acquire(Duration.ofSeconds(20)));

        assertTrue(threads().join(waiter, TestTime.TIMEOUT).isHeld());
    }

    @Test
    @ManagerRule
    @DisplayName("FLT-4 MUST undo an acquire request even if the request reaches the store after the first undo")
    void flt4_anUndoThatArrivedFirstIsRepeated() {
        FaultyBackend backend = environment().faultyBackend();
        LockBackend other = environment().backend();
        String name = environment().newLockName();
        DistributedLock lock = environment().lockWithoutRenewal(managerWithEarlyUndo(backend), name, TestTime.LONG_TTL);
        Queue<Supplier<?>> delayed = new ConcurrentLinkedQueue<>();
        backend.onAcquire = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                delayed.add(request);
                return FaultyBackend.Fault.LOSE_REQUEST.around(request);
            }
        };
        assertUnknown(assertThrows(LockBackendException.class, lock::tryAcquire));
        time().eventually("the first undo was answered", TestTime.TIMEOUT, () -> backend.answeredReleases.get() >= 1);

        deliver(delayed.remove());

        time().eventually(
                        "the lock of the late request is released",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, name));
    }

    /**
     * Creates a manager with a shorter timeout for requests, because it repeats an undo after this time. The limit is long enough for
     * a slow store to answer the late request of FLT-4 before the second undo.
     */
    private LockManager managerWithEarlyUndo(LockBackend backend) {
        return environment().manager(backend, options -> options.withAnswerWithin(Duration.ofSeconds(2)));
    }

    @SuppressWarnings("ReturnValueIgnored") // no client receives the answer
    private static void deliver(Supplier<?> request) {
        request.get();
    }

    @Test
    @ManagerRule
    @DisplayName("FLT-5 MUST NOT change the lock of another owner when it undoes a request")
    void flt5_anUndoChangesNoOtherLock() {
        FaultyBackend backend = environment().faultyBackend();
        LockBackend other = environment().backend();
        String name = environment().newLockName();
        LockRequest holder = acquire(other, name, TestTime.LONG_TTL);
        DistributedLock lock = environment().lockWithoutRenewal(managerWithEarlyUndo(backend), name, TestTime.LONG_TTL);
        backend.onAcquire = FaultyBackend.Fault.LOSE_REPLY;

        assertUnknown(assertThrows(LockBackendException.class, lock::tryAcquire));
        time().eventually("the undo is complete", TestTime.TIMEOUT, () -> backend.releases.get() >= 2);

        assertContended(other.tryAcquire(environment().request(name, TestTime.LONG_TTL)));
        assertHeld(other.release(holder));
    }

    @Test
    @ManagerRule
    @DisplayName(
            "FLT-6 MUST return UNKNOWN when a release got no answer, repeat the release in the background, and ask the store again when release() is called again")
    void flt6_anUnknownReleaseIsRepeated() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        LockBackend other = environment().backend();
        String name = environment().newLockName();
        DistributedLock lock =
                environment().lockWithoutRenewal(environment().manager(backend), name, TestTime.LONG_TTL);
        Lease lease = assertAcquired(lock.tryAcquire());
        backend.onRelease = FaultyBackend.Fault.UNREACHABLE;

        assertEquals(ReleaseOutcome.UNKNOWN, lease.release());
        lease.close();
        assertFalse(lease.isHeld());
        backend.onRelease = FaultyBackend.Fault.NONE;

        time().eventually(
                        "the lock is free",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, name));

        Lease next = assertAcquired(lock.tryAcquire());
        backend.onRelease = FaultyBackend.Fault.LOSE_REQUEST;
        assertEquals(ReleaseOutcome.UNKNOWN, next.release());
        backend.onRelease = FaultyBackend.Fault.NONE;
        int requests = backend.releases.get();
        ReleaseOutcome again = next.release();
        assertTrue(backend.releases.get() > requests, "the second release() sent no request");
        // The undo may have reached some nodes of a quorum first, so that their answers differed.
        assertTrue(
                again != ReleaseOutcome.UNKNOWN || next.release() != ReleaseOutcome.UNKNOWN,
                "the outcome of a repeated release() stayed unknown");
        assertTrue(environment().isFree(other, name));
    }

    @Test
    @ManagerRule
    @DisplayName(
            "FLT-7 MUST report an unreachable store as unavailable, within the timeout of a request, and never as contended")
    void flt7_anUnreachableStoreIsUnavailable() {
        Duration timeLimit = Duration.ofSeconds(2);
        LockManager manager = environment()
                .manager(environment().unreachableBackend(), options -> options.withAnswerWithin(timeLimit));
        long start = time().nanos();

        LockBackendException failure = assertThrows(
                LockBackendException.class,
                () -> manager.lock(environment().newLockName()).tryAcquire());

        assertEquals(Outcome.NOT_APPLIED, failure.outcome());
        Duration took = time().since(start);
        assertTrue(took.compareTo(timeLimit.multipliedBy(2)) < 0, "the request took " + took);
        assertThrows(LockBackendException.class, () -> manager.ping(TestTime.SHORT_WAIT), "a ping");
    }

    @Test
    @ManagerRule
    @DisplayName("FLT-8 MUST hold nothing after an interrupt that arrived while the store granted the lock")
    void flt8_anInterruptDuringTheGrantLeavesNothing() {
        FaultyBackend backend = environment().faultyBackend();
        String name = environment().newLockName();
        DistributedLock lock =
                environment().lockWithoutRenewal(environment().manager(backend), name, TestTime.LONG_TTL);
        backend.onAcquire = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                T answer = request.get();
                Thread.currentThread().interrupt();
                return answer;
            }
        };

        WorkerThread<Optional<Lease>> interrupted = threads().start(lock::tryAcquire);

        assertInstanceOf(InterruptedException.class, threads().failure(interrupted, TestTime.TIMEOUT));
        assertTrue(
                environment().isFree(environment().backend(), name),
                "the lock of an interrupted call was not released");
    }

    @Test
    @ManagerRule
    @DisplayName("FLT-9 MUST end a wait at once when its thread is interrupted, with no lock held")
    void flt9_anInterruptEndsTheWait() {
        LockBackend other = environment().backend();
        String name = environment().newLockName();
        LockRequest holder = acquire(other, name, TestTime.LONG_TTL);
        RecordingListener listener = new RecordingListener();
        DistributedLock lock = environment()
                .lockWithoutRenewal(environment().manager(environment().backend(), listener), name, TestTime.LONG_TTL);
        WorkerThread<Lease> waiter = threads().start(() -> lock.acquire(Duration.ofMinutes(10)));
        time().eventually("the call is in the queue", TestTime.TIMEOUT, () -> listener.contended() == 1);
        time().elapse(Duration.ofMillis(300));

        threads().interrupt(waiter);

        assertInstanceOf(InterruptedException.class, threads().failure(waiter, TestTime.TIMEOUT));
        assertHeld(other.release(holder));
        time().elapse(Duration.ofMillis(100));
        assertTrue(environment().isFree(other, name), "the interrupted call holds the lock");
    }

    @Test
    @ManagerRule
    @DisplayName("FLT-10 MUST report an error at once if trying again cannot correct it")
    void flt10_aRefusalIsReportedAtOnce() {
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock lock = environment()
                .lockWithoutRenewal(
                        environment().manager(backend), environment().newLockName(), TestTime.LONG_TTL);
        backend.onAcquire = FaultyBackend.Fault.REFUSE;

        WorkerThread<Lease> waiter = threads().start(() -> lock.acquire(Duration.ofMinutes(10)));
        LockBackendException refusal =
                assertInstanceOf(LockBackendException.class, threads().failure(waiter, TestTime.BEFORE_SAFETY_POLL));

        assertEquals(Outcome.REFUSED, refusal.outcome());
        assertEquals(1, backend.acquires.get());
    }

    @Test
    @ManagerRule
    @DisplayName(
            "FLT-11 MUST keep the deadline of a wait while the store does not answer, and then report that it did not answer")
    void flt11_aWaitEndsInTimeWithoutAnswers() {
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock lock = environment()
                .lockWithoutRenewal(
                        environment().manager(backend), environment().newLockName(), TestTime.LONG_TTL);
        backend.onAcquire = FaultyBackend.Fault.LOSE_REQUEST;
        Duration wait = time().scaled(Duration.ofMillis(500));
        Duration limit = wait.plus(TestTime.TIMEOUT);

        long start = time().nanos();
        WorkerThread<Lease> waiter = threads().start(() -> lock.acquire(wait));

        Throwable end = threads().failure(waiter, limit);
        Duration took = time().since(start);
        assertTrue(took.compareTo(wait) >= 0 && took.compareTo(limit) < 0, "a wait of " + wait + " took " + took);
        time().assertInTime(backend.acquires.get() > 0, "the wait ended before its first request");
        assertUnknown(end);
        time().assertInTime(backend.acquires.get() > 1, "the wait ended before the call had tried again");
    }

    @Test
    @ManagerRule
    @BreaksStore
    @DisplayName("FLT-12 MUST report a lease as lost when the store has lost its data")
    void flt12_aStoreWithoutItsDataIsALoss() throws Exception {
        Lease lease = acquireRenewableLease(environment().manager(), time().renewedTtl());

        environment().faults().forget();

        time().eventually("the loss is noticed", TestTime.TIMEOUT, () -> !lease.isHeld());
        assertEquals(ReleaseOutcome.NOT_HELD, lease.release());
    }

    @Test
    @BackendRule
    @BreaksStore
    @DisplayName(
            "FLT-13 MUST end every request within its timeout while the store hangs, and never with an answer; a request that it reported as not applied MUST NOT be applied afterwards")
    void flt13_aHangingStoreGivesNoAnswer() {
        LockBackend backend = environment().backend();
        Duration bound = TestTime.SHORT_WAIT;
        LockRequest holder =
                acquire(backend, environment().newLockName(), TestTime.LONG_TTL).withAnswerWithin(bound);
        LockRequest wanted = environment()
                .request(environment().newLockName(), TestTime.LONG_TTL)
                .withAnswerWithin(bound);

        environment().faults().pause();
        Outcome acquired;
        try {
            acquired = unanswered(bound, () -> backend.tryAcquire(wanted));
            unanswered(bound, () -> backend.renew(holder));
            unanswered(bound, () -> backend.release(holder));
        } finally {
            environment().faults().resume();
        }

        if (acquired == Outcome.NOT_APPLIED) {
            assertTrue(
                    environment().isFree(backend, wanted.name().value()),
                    "a request was applied although it was reported as not applied");
        }
    }

    private Outcome unanswered(Duration bound, Executable request) {
        Outcome outcome = failureWithin(bound, request).outcome();
        assertTrue(outcome != Outcome.REFUSED, "a store that hangs cannot refuse a request");
        return outcome;
    }

    @Test
    @BackendRule
    @DisplayName("FLT-14 MUST report every request of a client with a wrong password as refused")
    void flt14_aWrongPasswordIsRefused() {
        LockBackend other = environment().backend();
        LockRequest request = environment().request(environment().newLockName(), TestTime.LONG_TTL);
        LockBackend backend;
        try {
            backend = environment().backendWithWrongPassword();
        } catch (LockBackendException loginWhenOpened) {
            assertEquals(Outcome.REFUSED, loginWhenOpened.outcome(), "opening a client with a wrong password");
            return;
        }

        try {
            Acquisition answer = backend.tryAcquire(request);
            assertEquals(
                    Ownership.HELD,
                    other.release(request),
                    "the lock after a client with a wrong password answered " + answer);
            throw HarnessCapability.PASSWORD_CHECK.notOffered();
        } catch (LockBackendException failure) {
            assertEquals(Outcome.REFUSED, failure.outcome(), "an acquire request with a wrong password");
        }
        assertRefused(() -> backend.renew(request), "a renewal with a wrong password");
        assertRefused(() -> backend.release(request), "a release with a wrong password");
    }

    @Test
    @BackendRule
    @BreaksStore
    @DisplayName(
            "FLT-15 MUST keep the timeout of each request while the store hangs, however many requests a client sends at the same time")
    void flt15_manyRequestsKeepTheirTimeLimits() {
        LockBackend backend = environment().backend();
        assertTrue(environment().isFree(backend, environment().newLockName()));
        Duration bound = TestTime.SHORT_WAIT;
        List<WorkerThread<Outcome>> callers = new ArrayList<>();

        environment().faults().pause();
        try {
            for (int i = 0; i < 64; i++) {
                LockRequest request = environment()
                        .request(environment().newLockName(), TestTime.LONG_TTL)
                        .withAnswerWithin(bound);
                callers.add(threads().start(() -> unanswered(bound, () -> backend.tryAcquire(request))));
            }
            callers.forEach(caller -> threads().join(caller, TestTime.TIMEOUT));
        } finally {
            environment().faults().resume();
        }
    }

    @Test
    @ManagerRule
    @OnEveryKindOfCall
    @DisplayName(
            "FLT-16 MUST report an unknown outcome, and not a contended lock, while its own earlier request may hold the lock and the undo has no answer")
    void flt16_itsOwnGrantIsNoContention() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock lock = environment()
                .lockWithoutRenewal(
                        environment().manager(backend), environment().newLockName(), TestTime.LONG_TTL);
        backend.onAcquire = losingReplies(1);
        backend.onRelease = FaultyBackend.Fault.UNREACHABLE;
        assertUnknown(assertThrows(LockBackendException.class, lock::tryAcquire));
        time().eventually("the undo is sent", TestTime.TIMEOUT, () -> backend.releases.get() > 0);
        time().elapse(Duration.ofMillis(20)); // enough time for the manager to learn of its failure

        assertUnknown(assertThrows(LockBackendException.class, lock::tryAcquire, "a second attempt"));
        for (Duration wait : List.of(Duration.ZERO, TestTime.SHORT_WAIT)) {
            Throwable end = threads().failure(callKind().acquire(lock, wait, threads()), TestTime.TIMEOUT);
            assertInstanceOf(LockBackendException.class, end, "the end of a wait of " + wait);
        }

        backend.onRelease = FaultyBackend.Fault.NONE;
        answer(callKind().acquire(lock, TestTime.LONG_TTL, threads())).close();
    }

    private static void assertRefused(Executable request, String what) {
        assertEquals(
                Outcome.REFUSED,
                assertThrows(LockBackendException.class, request, what).outcome(),
                what);
    }
}
