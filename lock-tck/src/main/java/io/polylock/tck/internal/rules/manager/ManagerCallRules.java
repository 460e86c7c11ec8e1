// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.manager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.Leases;
import io.polylock.LockBackendException;
import io.polylock.LockHolder;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ThreadLocks;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.OnEveryKindOfLease;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * MUL, CAL, MIN, THR and OPS: several locks at once, asynchronous work, the minimum hold, locks of threads, and calls for operators.
 */
@ManagerRule
public abstract class ManagerCallRules extends WaitingRuleGroup {

    private boolean isFree(String name) {
        return environment().isFree(environment().backend(), name);
    }

    @Test
    @DisplayName("MUL-1 MUST acquire either all of several locks or none, and release all of them together")
    void mul1_acquiresAllOrNone() throws Exception {
        LockManager manager = environment().manager();
        LockBackend other = environment().backend();
        String prefix = environment().newLockName();
        List<String> names = List.of(prefix + "/1", prefix + "/2", prefix + "/3");
        var holder = acquire(other, names.get(1), TestTime.LONG_TTL);

        assertThrows(LockTimeoutException.class, () -> manager.acquireAll(names, Duration.ZERO));
        assertTrue(
                environment().isFree(other, names.get(0)),
                "the first lock is held although the second one was not free");
        assertTrue(
                environment().isFree(other, names.get(2)),
                "the third lock is held although the second one was not free");

        assertHeld(other.release(holder));
        Leases leases = manager.acquireAll(names, TestTime.TIMEOUT);
        names.forEach(name -> assertFalse(environment().isFree(other, name), "one of the locks is free"));
        leases.close();
        names.forEach(name -> assertTrue(environment().isFree(other, name), "one of the locks was not released"));
    }

    @Test
    @DisplayName("MUL-2 MUST NOT let calls for the same locks block each other, in whatever order they name the locks")
    void mul2_theOrderOfTheNamesCausesNoDeadlock() {
        String prefix = environment().newLockName();
        LockManager first = environment().manager(slowBackend());
        LockManager second = environment().manager(slowBackend());

        WorkerThread<Boolean> forwards = useAll(first, List.of(prefix + "/1", prefix + "/2"));
        WorkerThread<Boolean> backwards = useAll(second, List.of(prefix + "/2", prefix + "/1"));

        threads().join(forwards, TestTime.TIMEOUT.multipliedBy(2));
        threads().join(backwards, TestTime.TIMEOUT.multipliedBy(2));
    }

    private WorkerThread<Boolean> useAll(LockManager manager, List<String> names) {
        return threads().start(() -> {
            manager.acquireAll(names, TestTime.TIMEOUT).close();
            return true;
        });
    }

    /** Creates a client whose requests take so long that two calls have each acquired their first lock before the second. */
    private FaultyBackend slowBackend() {
        FaultyBackend backend = environment().faultyBackend();
        backend.onAcquire = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                time().elapse(Duration.ofMillis(20));
                return request.get();
            }
        };
        return backend;
    }

    @Test
    @DisplayName(
            "MUL-3 MUST give every call its locks when the sets of several managers overlap, also a call whose locks are never all free at the same time")
    void mul3_overlappingSetsNeitherDeadlockNorStarve() {
        String ring = environment().newLockName();
        List<WorkerThread<Boolean>> calls = Stream.of(List.of("/1", "/2"), List.of("/2", "/3"), List.of("/3", "/1"))
                .map(set -> set.stream().map(ring::concat).toList())
                .map(names -> useAll(environment().manager(slowBackend()), names))
                .toList();
        calls.forEach(call -> threads().join(call, TestTime.TIMEOUT.multipliedBy(2)));

        String pair = environment().newLockName();
        List<String> names = List.of(pair + "/1", pair + "/2");
        LockBackend other = environment().backend();
        LockRequest held = acquire(other, names.get(0), TestTime.LONG_TTL);
        WorkerThread<Boolean> call = useAll(environment().manager(), names);
        int refusals = 0;
        // the other client takes one lock before it releases the other, until the call keeps one
        while (refusals < 5 && !call.result().isDone()) {
            time().elapse(Duration.ofMillis(20));
            LockRequest next = environment()
                    .request(names.get(1 - names.indexOf(held.name().value())), TestTime.LONG_TTL);
            if (other.tryAcquire(next) instanceof Acquisition.Granted) {
                assertHeld(other.release(held));
                held = next;
                refusals = 0;
            } else {
                refusals++;
            }
        }
        assertHeld(other.release(held));
        threads().join(call, TestTime.TIMEOUT.multipliedBy(2));
    }

    @Test
    @DisplayName(
            "CAL-1 MUST hold the lock until the stage of asynchronous work has completed, and release it before the result completes")
    void cal1_holdsTheLockDuringTheWork() {
        Queue queue = new Queue(environment().faultyBackend());
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> result = queue.lock.callAsync(LONG_WAIT, lease -> {
            started.complete(lease.isHeld());
            return work;
        });
        assertTrue(threads().join(started, TestTime.TIMEOUT), "the work started without the lock");
        assertFalse(isFree(queue.name), "the lock is free during the work");
        assertFalse(result.isDone(), "the result is complete before the work");

        work.complete("done");

        assertEquals("done", threads().join(result, TestTime.TIMEOUT));
        assertTrue(isFree(queue.name), "the lock is held after the result is complete");
    }

    @Test
    @DisplayName(
            "CAL-2 MUST leave no lock behind when asynchronous work is cancelled: while it waits for the lock, while the store grants it, or during the work")
    void cal2_cancelledWorkLeavesNoLock() {
        Queue waiting = new Queue(environment().faultyBackend());
        OtherHolder holder = waiting.acquireByOtherClient();
        CompletableFuture<String> cancelled = waiting.lock.callAsync(LONG_WAIT, lease -> new CompletableFuture<>());
        assertTrue(cancelled.cancel(true));
        holder.release();

        Queue granted = new Queue(environment().faultyBackend());
        CompletableFuture<CompletableFuture<String>> requesting = new CompletableFuture<>();
        granted.backend.onAcquire = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                T answer = request.get();
                requesting.join().cancel(true);
                return answer;
            }
        };
        requesting.complete(granted.lock.callAsync(LONG_WAIT, lease -> new CompletableFuture<>()));
        time().eventually(
                        "the grant arrives",
                        TestTime.TIMEOUT,
                        () -> requesting.join().isCancelled());

        Queue working = new Queue(environment().faultyBackend());
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<String> result = working.lock.callAsync(LONG_WAIT, lease -> {
            started.complete(true);
            return work;
        });
        threads().join(started, TestTime.TIMEOUT);
        assertTrue(result.cancel(true));
        time().eventually("the stage of the work is cancelled", TestTime.TIMEOUT, work::isCancelled);

        for (Queue queue : List.of(waiting, granted, working)) {
            time().eventually("the lock is free", TestTime.TIMEOUT, () -> isFree(queue.name));
        }
    }

    @Test
    @DisplayName("MIN-1 MUST keep a lock for its minimum hold after an earlier release, and free it then")
    void min1_keepsTheLockForItsMinimumHold() throws Exception {
        LockManager manager = environment().manager();
        LockBackend other = environment().backend();
        Duration minHold = time().ttl();
        DistributedLock lock = environment()
                .lockWithoutRenewal(manager, environment().newLockName(), TestTime.LONG_TTL)
                .withMinHold(minHold);
        long start = time().nanos();
        assertAcquired(lock.tryAcquire()).close();

        LockRequest probe = environment().request(lock.name(), TestTime.LONG_TTL);
        for (Duration pause : List.of(Duration.ZERO, minHold.dividedBy(4))) {
            time().elapse(pause); // a release in the background needs a moment
            boolean free = time().observe(start, minHold, () -> other.tryAcquire(probe)) instanceof Acquisition.Granted;
            assertFalse(free, "the lock is free before the end of its minimum hold");
        }
        time().untilExpiry(
                        "the lock is free after its minimum hold",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, lock.name()));
        Duration kept = time().since(start);
        assertTrue(kept.compareTo(minHold) >= 0, "the lock was kept for " + kept + " and not for " + minHold);
    }

    @Test
    @OnEveryKindOfLease
    @DisplayName(
            "MIN-2 MUST NOT free a lock before the end of its minimum hold when the manager closes, and MUST NOT wait for that end; if the backend has hand-overs, the lock is free then, whatever its TTL")
    void min2_closingKeepsTheMinimumHold() throws Exception {
        assertClosingKeepsMinimumHold(time().ttl());
        if (environment().backend().feature(Handover.class).isPresent()) {
            assertClosingKeepsMinimumHold(TestTime.LONGER_TTL);
        }
    }

    private void assertClosingKeepsMinimumHold(Duration ttl) throws InterruptedException {
        LockBackend other = environment().backend();
        Duration minHold = time().ttl().multipliedBy(3).dividedBy(2);
        FaultyBackend backend = clientForLeaseKind();
        LockManager manager = environment().manager(backend);
        // closing needs a request, so only a long minimum hold tells a slow store from a manager that waits
        assertAcquired(leaseKind()
                        .of(manager.lock(environment().newLockName()).withMinHold(TestTime.LONG_TTL))
                        .tryAcquire())
                .close();
        DistributedLock lock = leaseKind()
                .of(environment()
                        .lockWithoutRenewal(manager, environment().newLockName(), ttl)
                        .withMinHold(minHold));
        long start = time().nanos();
        leases().close(acquireWithin(minHold, lock));

        threads()
                .join(
                        threads().start(() -> {
                            manager.close();
                            return true;
                        }),
                        TestTime.TIMEOUT);

        LockRequest probe = environment().request(backend.lastAnswered().name().value(), TestTime.LONG_TTL);
        boolean free = time().observe(start, minHold, () -> other.tryAcquire(probe)) instanceof Acquisition.Granted;
        assertFalse(free, "closing the manager freed the lock");
        time().untilExpiry(
                        "the stored lock ends with its minimum hold",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, probe.name().value()));
    }

    @Test
    @DisplayName(
            "THR-1 MUST give a thread the lock again that it holds by ThreadLocks, but no other thread, and free the lock with the last unlock")
    void thr1_aThreadCanLockTwice() {
        String name = environment().newLockName();
        Lock lock = ThreadLocks.of(environment().manager()).lock(name);
        lock.lock();
        try {
            assertTrue(lock.tryLock(), "the thread did not get its lock again");
            lock.unlock();
            WorkerThread<Boolean> other = threads().start(() -> lock.tryLock());
            assertFalse(threads().join(other, TestTime.TIMEOUT), "two threads hold the lock");
            assertFalse(isFree(name), "the first unlock freed the lock");
        } finally {
            lock.unlock();
        }
        assertTrue(isFree(name), "the last unlock did not free the lock");
    }

    @Test
    @DisplayName("OPS-1 MUST answer a ping without changing anything, and report that the store did not answer it")
    void ops1_pingChangesNothing() {
        FaultyBackend backend = environment().faultyBackend();
        FaultyBackend withoutInspection = environment().faultyBackend(Set.of(Inspection.class));
        LockManager manager = environment().manager(withoutInspection);
        environment().manager(backend).ping(TestTime.TIMEOUT);
        manager.ping(TestTime.TIMEOUT);
        for (FaultyBackend pinged : List.of(backend, withoutInspection)) {
            assertEquals(
                    0, pinged.acquireRequests() + pinged.releases.get(), "requests that acquire or release a lock");
        }

        withoutInspection.onRenew = FaultyBackend.Fault.LOSE_REQUEST;
        assertThrows(LockBackendException.class, () -> manager.ping(TestTime.TIMEOUT));
    }

    @Test
    @DisplayName("OPS-2 MUST show an operator who holds a lock, and free the lock when the operator revokes it")
    void ops2_showsAndRevokesTheHolder() throws Exception {
        LockBackend backend = environment().backend();
        environment().feature(backend, Inspection.class);
        LockManager manager = environment().manager(backend);
        String name = environment().newLockName();
        assertEquals(Optional.empty(), manager.holder(name));
        Lease lease = assertAcquired(environment()
                .lockWithoutRenewal(manager, name, TestTime.LONG_TTL)
                .tryAcquire());

        LockHolder holder = manager.holder(name).orElseThrow(() -> new AssertionError("the lock shows no holder"));
        assertEquals(name, holder.lockName());
        assertEquals(lease.fencingToken(), holder.fencingToken());
        holder.label().ifPresent(label -> assertEquals("kit", label));

        Optional<LockHolder> revoked = manager.revoke(name);
        assertEquals(lease.fencingToken(), revoked.orElseThrow().fencingToken());
        assertEquals(Optional.empty(), manager.holder(name), "the holder of a revoked lock");
        assertTrue(isFree(name), "the revoked lock is not free");
    }
}
