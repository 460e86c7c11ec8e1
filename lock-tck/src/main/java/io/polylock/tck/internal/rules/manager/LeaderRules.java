// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.manager;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Leadership;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.spi.LockBackend;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** LEA: the election of a leader. */
@ManagerRule
public abstract class LeaderRules extends WaitingRuleGroup {

    private static final Duration PAUSE_AFTER_TERM = Duration.ofSeconds(1);

    /** Waits for the interrupt of a task, and clears it. */
    private void awaitInterrupt() {
        while (!Thread.interrupted()) {
            time().elapse(LONG_WAIT);
        }
    }

    private void close(Leadership leadership) {
        WorkerThread<Boolean> closing = threads().start(() -> {
            leadership.close();
            return true;
        });
        threads().join(closing, TestTime.TIMEOUT.multipliedBy(2));
    }

    /** What the task of a successor finds when it starts. */
    private record Succession(boolean twoLeaders, boolean predecessorInterrupted) {}

    @Test
    @DisplayName("LEA-1 MUST interrupt a leader that is cut off from the store before its successor starts")
    void lea1_interruptsALeaderBeforeItsSuccessorStarts() {
        FaultyBackend backend = environment().faultyBackend();
        LockManager other = environment().manager();
        String name = environment().newLockName();
        Duration ttl = time().renewedTtl();
        CompletableFuture<Lease> started = new CompletableFuture<>();
        CompletableFuture<Boolean> heldAtInterrupt = new CompletableFuture<>();
        Leadership first = environment()
                .manager(backend)
                .lock(name)
                .withTtl(ttl)
                .lead(lease -> {
                    started.complete(lease);
                    awaitInterrupt();
                    heldAtInterrupt.complete(lease.isHeld());
                });
        time().assertInTime(time().within(TestTime.TIMEOUT, started::isDone), "the only candidate did not lead");

        backend.onRenew = FaultyBackend.Fault.LOSE_REQUEST;
        backend.onAcquire = FaultyBackend.Fault.UNREACHABLE;
        backend.onRelease = FaultyBackend.Fault.UNREACHABLE;
        if (started.join().remaining().compareTo(ttl.multipliedBy(7).dividedBy(10)) < 0) {
            throw new TooLateException("the term could have ended without a failed renewal");
        }
        CompletableFuture<Succession> succession = new CompletableFuture<>();
        other.lock(name).withTtl(TestTime.LONG_TTL).lead(lease -> {
            boolean interrupted = heldAtInterrupt.isDone();
            succession.complete(new Succession(first.isLeader() && lease.isHeld(), interrupted));
            awaitInterrupt();
        });

        Succession found = threads().join(succession, TestTime.TIMEOUT.plus(ttl).plus(time().lag()));
        assertFalse(found.twoLeaders(), "two candidates lead at the same time");
        boolean wasInTime = threads().join(heldAtInterrupt, TestTime.TIMEOUT);
        time().assertInTime(found.predecessorInterrupted(), "the successor started before the leader was interrupted");
        time().assertInTime(wasInTime, "the leader was interrupted only after the end of its validity");
    }

    @Test
    @DisplayName("LEA-2 MUST let a candidate stand again after an outage of the store and after a task that threw")
    void lea2_standsAgainAfterFailures() {
        FaultyBackend backend = environment().faultyBackend();
        backend.onAcquire = FaultyBackend.Fault.REFUSE;
        AtomicInteger terms = new AtomicInteger();
        Leadership leadership = environment()
                .manager(backend)
                .lock(environment().newLockName())
                .lead(lease -> {
                    if (terms.incrementAndGet() == 1) {
                        throw new IllegalStateException("the test kit fails the first term");
                    }
                    awaitInterrupt();
                });

        time().eventually("the candidate asks", TestTime.TIMEOUT, () -> backend.acquires.get() > 0);
        assertFalse(leadership.isLeader(), "a candidate leads although the store refuses its requests");
        backend.onAcquire = FaultyBackend.Fault.UNREACHABLE;
        int before = backend.acquires.get();
        time().eventually("the candidate asks again", TestTime.TIMEOUT, () -> backend.acquires.get() > before);
        backend.onAcquire = FaultyBackend.Fault.NONE;

        time().eventually("the candidate leads after the outage", TestTime.TIMEOUT, () -> terms.get() > 0);
        time().eventually(
                        "the candidate leads again after its task threw",
                        TestTime.TIMEOUT,
                        () -> terms.get() > 1 && leadership.isLeader());
    }

    @Test
    @DisplayName(
            "LEA-3 MUST release the lock of a leader that is closed, after its task has ended, and leave no lock of a failed attempt")
    void lea3_releasesAfterTheTaskHasEnded() {
        FaultyBackend backend = environment().faultyBackend();
        LockBackend other = environment().backend();
        DistributedLock lock = environment()
                .manager(backend, options -> options.withCloseGrace(TestTime.TIMEOUT))
                .lock(environment().newLockName())
                .withTtl(TestTime.LONG_TTL);
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<Boolean> freeDuringTask = new CompletableFuture<>();
        Leadership leader = lock.lead(lease -> {
            started.complete(true);
            awaitInterrupt();
            time().elapse(Duration.ofMillis(100));
            freeDuringTask.complete(environment().isFree(other, lock.name()));
        });
        threads().join(started, TestTime.TIMEOUT);

        close(leader);
        assertFalse(leader.isLeader(), "a candidate leads after it was closed");
        assertTrue(freeDuringTask.isDone(), "close() returned before the task had ended");
        assertFalse(freeDuringTask.join(), "the lock was free before the task had ended");
        assertTrue(environment().isFree(other, lock.name()), "the lock is held after close()");

        backend.onAcquire = FaultyBackend.Fault.LOSE_REPLY;
        int before = backend.acquires.get();
        Leadership failing = lock.lead();
        time().eventually("the candidate asks twice", TestTime.TIMEOUT, () -> backend.acquires.get() > before + 1);
        close(failing);
        time().eventually(
                        "the grant whose answer was lost is released",
                        TestTime.TIMEOUT.multipliedBy(2),
                        () -> environment().isFree(other, lock.name()));
    }

    @Test
    @DisplayName("LEA-4 MUST pause for one second after a term, so that another candidate can lead")
    void lea4_pausesAfterATerm() {
        String name = environment().newLockName();
        List<Long> terms = new CopyOnWriteArrayList<>();
        environment().manager().lock(name).lead(lease -> terms.add(time().nanos()));
        time().eventually("the only candidate leads twice", TestTime.TIMEOUT, () -> terms.size() > 1);
        assertAtLeast(
                PAUSE_AFTER_TERM, List.of(Duration.ofNanos(terms.get(1) - terms.get(0))), "the time between two terms");

        Leadership other = environment().manager().lock(name).lead();
        time().eventually("the other candidate leads", TestTime.TIMEOUT, other::isLeader);
    }
}
