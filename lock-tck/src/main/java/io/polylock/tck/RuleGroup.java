// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.tck.history.Findings;
import io.polylock.tck.history.HistoryChecker;
import io.polylock.tck.history.Hold;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.ResourceLockTarget;
import org.opentest4j.AssertionFailedError;

/**
 * The base class of all groups of rules. Each rule is one test, which uses the {@link TckEnvironment} of its test instance. The rules of
 * one test class run in parallel, but not together with other test classes, because those may check the log or count threads.
 */
@Execution(ExecutionMode.CONCURRENT)
@ResourceLock(value = RuleGroup.STORE, mode = ResourceAccessMode.READ, target = ResourceLockTarget.CHILDREN)
@ExtendWith(RuleAttempts.class)
abstract class RuleGroup {

    /** The lock that a rule holds alone while it breaks the store; see {@link BreaksStore}. */
    static final String STORE = "io.polylock.tck.store";

    /** The lock of the rule that uses the {@link FaultInjector}; see {@link UsesFaults}. */
    static final String FAULTS = "io.polylock.tck.faults";

    /** The clock of a virtual machine is sometimes changed by a fraction of this time. The drift of every lease covers that. */
    private static final Duration CLOCK_STEP = Duration.ofMillis(1);

    /** The TTL of a lock that is acquired only to let it expire. */
    static final Duration BRIEF_TTL = Duration.ofMillis(50);

    /** The time after the end of a TTL at which the rules take a lock as expired. */
    static final Duration AFTER_EXPIRY = Duration.ofMillis(100);

    /**
     * The time after its limit in which a request may still end. A client waits briefly to learn the outcome (a quorum 100 ms), its timer
     * may be coarse, and its threads may wait for a processor.
     */
    private static final Duration OVERRUN = TimeoutScale.stretch(Duration.ofMillis(500));

    private static final String MUST_BE_GRANTED =
            "nobody holds the lock (it is new or released, or its TTL has ended), so it must be granted"
                    + " (if EXP-1 fails too, correct that first, because many rules prepare an expired lock)";

    private final Supplier<TckEnvironment> environment;

    RuleGroup(Supplier<TckEnvironment> environment) {
        this.environment = environment;
    }

    TckEnvironment environment() {
        return environment.get();
    }

    TestTime time() {
        return environment().time();
    }

    WorkerThreads threads() {
        return environment().threads();
    }

    LeaseChecks leases() {
        return new LeaseChecks(environment());
    }

    /** The kind of lease that this attempt tests; see {@link OnEveryKindOfLease}. */
    LeaseKind leaseKind() {
        return environment().variant().leaseKind();
    }

    /** The kind of call that this attempt tests; see {@link OnEveryKindOfCall}. */
    CallKind callKind() {
        return environment().variant().callKind();
    }

    /** Creates a client. Skips the variant of the rule if the backend does not offer its kind of lease. */
    FaultyBackend clientForLeaseKind() {
        FaultyBackend backend = environment().faultyBackend();
        if (leaseKind().mode() == LockMode.READ) {
            environment().feature(backend, ReadLeases.class);
        }
        return backend;
    }

    /** Skips the variant of the rule if the batches and asynchronous requests of the backend do not serve its kind of lease. */
    void requireSharedRequestsForLeaseKind(LockBackend backend) {
        if (leaseKind().mode() == LockMode.READ) {
            environment().requireReadersByMode(backend);
        }
    }

    /** Waits for a stage that the time limit of a request ends. */
    <T> T answer(CompletionStage<T> stage) {
        return threads().join(stage.toCompletableFuture(), TestTime.TIMEOUT.multipliedBy(2));
    }

    /** The allowance for clocks that run at different rates. */
    static Duration drift(Duration ttl) {
        return ttl.dividedBy(100).plusMillis(2);
    }

    /**
     * Returns the name of a lock that is free in the way that this attempt tests; see {@link OnEveryFreeLock}.
     *
     * @param backend the client that held the lock last, if any did
     */
    String freeLock(LockBackend backend) {
        return freeLocks(backend, 1).get(0);
    }

    List<String> freeLocks(LockBackend backend, int count) {
        List<String> names =
                Stream.generate(environment()::newLockName).limit(count).toList();
        prepare(backend, names, environment().variant().freeLock());
        return names;
    }

    /** Puts new locks into a state. */
    void prepare(LockBackend backend, List<String> names, FreeLock state) {
        if (state == FreeLock.RELEASED) {
            names.forEach(name -> assertHeld(backend.release(acquire(backend, name, TestTime.LONG_TTL))));
        } else if (state == FreeLock.EXPIRED) {
            Duration ttl = time().scaled(BRIEF_TTL);
            names.forEach(name -> acquire(backend, name, ttl));
            time().elapse(ttl.plus(AFTER_EXPIRY));
        }
    }

    /** Checks that no two leases were valid at the same time, and that their fencing tokens are in order. */
    static void assertNoFindings(Collection<Hold> history) {
        Findings findings = HistoryChecker.check(List.copyOf(history));
        assertTrue(findings.isEmpty(), findings::toString);
    }

    /** Checks measured durations against their minimum. One of them may miss it by a step of the clock. */
    static void assertAtLeast(Duration least, List<Duration> measured, String what) {
        List<Duration> tooShort =
                measured.stream().filter(each -> each.compareTo(least) < 0).toList();
        assertTrue(
                tooShort.isEmpty()
                        || (tooShort.size() == 1
                                && tooShort.get(0).plus(CLOCK_STEP).compareTo(least) >= 0),
                () -> what + " must be at least " + least + " but was " + tooShort);
    }

    static Acquisition.Granted assertGranted(Acquisition acquisition) {
        return assertInstanceOf(Acquisition.Granted.class, acquisition, MUST_BE_GRANTED);
    }

    static Acquisition.Contended assertContended(Acquisition acquisition) {
        return assertInstanceOf(
                Acquisition.Contended.class,
                acquisition,
                "another owner holds the lock, so the answer must be contended");
    }

    static void assertHeld(Ownership ownership) {
        assertEquals(Ownership.HELD, ownership, "the answer to a renewal or release by the owner, within its TTL");
    }

    /** Checks a renewal or release by the last owner of a lock. OTHER_OWNER is wrong at any time, and ABSENT until the TTL ends. */
    void assertHeldWithin(long startNanos, Duration ttl, Supplier<Ownership> request) {
        assertHeld(time().observe(
                        startNanos,
                        ttl,
                        request,
                        found -> assertNotEquals(Ownership.OTHER_OWNER, found, "the answer to the last owner")));
    }

    /**
     * Checks a renewal or release by a stranger of a lock whose TTL began at the given time. HELD is wrong at any time, and ABSENT
     * until the TTL ends.
     */
    void assertOtherOwner(long startNanos, Duration ttl, Supplier<Ownership> request, String what) {
        Ownership answer =
                time().observe(startNanos, ttl, request, found -> assertNotEquals(Ownership.HELD, found, what));
        assertEquals(Ownership.OTHER_OWNER, answer, what);
    }

    /**
     * Returns the answer of the store; empty if the request failed, because a quorum may not know the owner of a lock that is just
     * expiring.
     */
    static Optional<Ownership> ownershipIfAnswered(Supplier<Ownership> request) {
        try {
            return Optional.of(request.get());
        } catch (LockBackendException unknown) {
            assertNotEquals(
                    Outcome.REFUSED, unknown.outcome(), "the outcome of a request for a lock that is just expiring");
            return Optional.empty();
        }
    }

    static Lease assertAcquired(Optional<Lease> lease) {
        return lease.orElseThrow(() -> new AssertionFailedError(MUST_BE_GRANTED));
    }

    /** Acquires a free lock with a short TTL and without renewal. */
    Lease acquireShortLease(LockManager manager, String name, Duration ttl) throws InterruptedException {
        return acquireWithin(ttl, environment().lockWithoutRenewal(manager, name, ttl));
    }

    /** Acquires a new lock with a short TTL, which is then renewed. */
    Lease acquireRenewedLease(LockManager manager, Duration ttl) throws InterruptedException {
        return acquireWithin(ttl, manager.lock(environment().newLockName()).withTtl(ttl));
    }

    /**
     * Acquires a free lock by one request. Ends the attempt as too late if the request used up its time.
     *
     * @param limit the shortest of the TTL, the maximum hold and the time limit of the manager
     */
    Lease acquireWithin(Duration limit, DistributedLock lock) throws InterruptedException {
        long sent = time().nanos();
        try {
            Optional<Lease> lease = lock.tryAcquire();
            if (lease.isEmpty()) {
                time().requireWithin(sent, limit); // a quorum answers contended if the TTL ends between its two steps
            }
            return assertAcquired(lease);
        } catch (LockBackendException failure) {
            time().requireNoTimeout(failure, sent, limit);
            throw failure;
        }
    }

    /** Sends a request with a short TTL for a free lock. Ends the attempt as too late if the request used up the TTL. */
    Acquisition.Granted grantWithinTtl(LockBackend backend, LockRequest request) {
        long sent = time().nanos();
        Acquisition answer;
        try {
            answer = backend.tryAcquire(request);
        } catch (LockBackendException failure) {
            time().requireNoTimeout(failure, sent, request.ttl());
            throw failure;
        }
        if (answer instanceof Acquisition.Contended) {
            time().requireWithin(sent, request.ttl());
        }
        return assertGranted(answer);
    }

    /** Checks the end of a short wait for a held lock. Ends the attempt as too late if the wait ended before the first answer. */
    static LockTimeoutException assertTimedOut(FaultyBackend backend, Throwable end) {
        if (end instanceof LockBackendException && backend.ranOutOfTime()) {
            throw new TooLateException("a wait ended before the store had answered");
        }
        return assertInstanceOf(LockTimeoutException.class, end);
    }

    /** Registers a loss action. Returns the list to which it adds the cause of a loss. */
    static List<LossCause> recordLosses(Lease lease) {
        List<LossCause> causes = new CopyOnWriteArrayList<>();
        lease.onLost(causes::add);
        return causes;
    }

    /**
     * Returns the exception of a request that must fail within its time limit. The time for which the JVM stood still does not
     * count, because no client can end a request then.
     */
    LockBackendException failureWithin(Duration limit, Executable request) {
        Duration stalledBefore = time().stalled();
        long start = time().nanos();
        LockBackendException failure = assertThrows(LockBackendException.class, request);
        Duration took = time().since(start).minus(time().stalled().minus(stalledBefore));
        assertTrue(
                took.compareTo(limit.plus(OVERRUN)) < 0, "a request with a time limit of " + limit + " took " + took);
        return failure;
    }

    /**
     * Acquires a free lock, and returns the request with the owner token. Tries again with a new owner token if the
     * request used up the TTL, because a quorum grants nothing then.
     */
    LockRequest acquire(LockBackend backend, String name, Duration ttl) {
        long start = time().nanos();
        while (true) {
            LockRequest request = environment().request(name, ttl);
            try {
                grantWithinTtl(backend, request);
                return request;
            } catch (TooLateException late) {
                time().requireWithin(start, TestTime.TIMEOUT);
                time().elapse(ttl); // the late request may have taken the lock
            }
        }
    }

    /**
     * Acquires a lock as soon as its holder no longer has it. Uses a new owner token for each attempt, because the backend may still be
     * undoing the previous attempt.
     */
    LockRequest acquireWhenFree(LockBackend backend, String name, Duration ttl, Duration pause) {
        long start = time().nanos();
        LockRequest request = environment().request(name, ttl);
        while (backend.tryAcquire(request) instanceof Acquisition.Contended) {
            assertTrue(
                    time().since(start).compareTo(TestTime.TIMEOUT) < 0,
                    () -> "lock '" + name + "' did not become free");
            time().elapse(pause);
            request = environment().request(name, ttl);
        }
        return request;
    }
}
