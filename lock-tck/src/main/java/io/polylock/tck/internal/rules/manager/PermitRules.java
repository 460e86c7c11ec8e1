// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.manager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.spi.ReleaseSignals;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** PER: locks with several permits. */
@ManagerRule
public abstract class PermitRules extends WaitingRuleGroup {

    private DistributedLock lock(LockManager manager, String name, int permits) {
        return environment()
                .lockWithoutRenewal(manager, name, TestTime.LONG_TTL)
                .withPermits(permits);
    }

    /** Returns the lock on a new manager. */
    private DistributedLock lock(String name, int permits) {
        return lock(environment().manager(), name, permits);
    }

    /** Returns the leases in the order of their permits. */
    private static List<Lease> acquireEach(DistributedLock lock, int permits) throws InterruptedException {
        List<Lease> leases = new ArrayList<>();
        for (int i = 0; i < permits; i++) {
            leases.add(assertAcquired(lock.tryAcquire()));
        }
        leases.sort(Comparator.comparingInt(Lease::permit));
        return leases;
    }

    private static void assertNoPermit(DistributedLock lock) throws InterruptedException {
        assertEquals(Optional.empty(), lock.tryAcquire(), "all permits are held, so there must be no further one");
    }

    @Test
    @DisplayName("PER-1 MUST grant as many permits as a lock has, each with its own number, and no more")
    void per1_grantsItsPermitsAndNoMore() throws Exception {
        int permits = 6;
        String name = environment().newLockName();
        List<DistributedLock> locks = List.of(lock(name, permits), lock(name, permits), lock(name, permits));
        List<Lease> leases = new ArrayList<>();
        for (int i = 0; i < permits; i++) {
            leases.add(assertAcquired(locks.get(i % 2).tryAcquire()));
        }
        for (DistributedLock lock : locks) {
            assertNoPermit(lock);
        }
        assertEquals(
                List.of(1, 2, 3, 4, 5, 6),
                leases.stream().map(Lease::permit).sorted().toList());
        leases.forEach(lease -> assertEquals(name, lease.lockName()));

        leases.subList(0, 2).forEach(Lease::close);
        Set<Integer> inUse = ConcurrentHashMap.newKeySet();
        leases.subList(2, permits).forEach(lease -> inUse.add(lease.permit()));
        List<WorkerThread<Boolean>> callers = IntStream.range(0, 6)
                .mapToObj(i -> threads().start(() -> useRepeatedly(locks.get(i % locks.size()), inUse)))
                .toList();
        callers.forEach(caller -> threads().join(caller, TestTime.TIMEOUT.multipliedBy(3)));
    }

    private boolean useRepeatedly(DistributedLock lock, Set<Integer> inUse) throws InterruptedException {
        for (int round = 0; round < 3; round++) {
            try (Lease lease = lock.acquire(LONG_WAIT)) {
                assertTrue(inUse.add(lease.permit()), "two leases hold permit " + lease.permit());
                time().elapse(Duration.ofMillis(5));
                inUse.remove(lease.permit());
            }
        }
        return true;
    }

    @Test
    @DisplayName("PER-2 MUST renew the permit of a live holder, and free that of a dead one after its TTL")
    void per2_renewsLivePermitsAndFreesDeadOnes() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        String name = environment().newLockName();
        DistributedLock other = lock(name, 2);
        Duration ttl = time().renewedTtl();
        DistributedLock renewed =
                environment().manager(backend).lock(name).withTtl(ttl).withPermits(2);
        List<Lease> held = List.of(acquireWithin(ttl, renewed), acquireWithin(ttl, renewed));

        time().elapse(ttl.multipliedBy(3).dividedBy(2));
        other.tryAcquire().ifPresent(successor -> assertEnded(held, successor));
        leases().assertStillHeld(held);

        backend.onRenew = FaultyBackend.Fault.LOSE_REQUEST;
        for (int i = 0; i < held.size(); i++) {
            assertEnded(
                    held,
                    threads()
                            .join(
                                    other.acquireAsync(LONG_WAIT),
                                    TestTime.TIMEOUT.plus(ttl).plus(time().lag())));
        }
    }

    private static void assertEnded(List<Lease> earlier, Lease successor) {
        assertTrue(
                earlier.stream().noneMatch(lease -> lease.permit() == successor.permit() && lease.isHeld()),
                "the lease is still valid after another owner got its permit");
    }

    @Test
    @DisplayName("PER-3 MUST NOT add a permit because of a second release, or of a client that starts later")
    void per3_addsNoPermit() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        String name = environment().newLockName();
        Lease released =
                acquireEach(lock(environment().manager(backend), name, 2), 2).get(1);
        backend.onRelease = FaultyBackend.Fault.LOSE_REPLY;
        assertEquals(ReleaseOutcome.UNKNOWN, released.release());
        Lease successor = threads().join(lock(name, 2).acquireAsync(LONG_WAIT), TestTime.TIMEOUT);

        backend.onRelease = FaultyBackend.Fault.NONE;
        released.release();

        assertNoPermit(lock(name, 2));
        assertEquals(ReleaseOutcome.RELEASED, successor.release());
    }

    @Test
    @DisplayName("PER-4 MUST keep no permit after a timeout, an interrupt, a cancellation or a lost answer")
    void per4_keepsNoPermitOfACallThatFailed() throws Exception {
        Queue queue = new Queue(environment().faultyBackend());
        DistributedLock lock = queue.lock.withPermits(3);
        DistributedLock other = lock(queue.name, 3);
        List<Lease> held = acquireEach(other, 3);

        WorkerThread<Lease> timedOut = queue.join(() -> lock.acquire(TestTime.SHORT_WAIT));
        assertTimedOut(queue.backend, threads().failure(timedOut, TestTime.TIMEOUT));
        WorkerThread<Lease> interrupted = queue.join(() -> lock.acquire(LONG_WAIT));
        CompletableFuture<Lease> cancelled = lock.acquireAsync(LONG_WAIT);
        threads().interrupt(interrupted);
        assertInstanceOf(InterruptedException.class, threads().failure(interrupted, TestTime.TIMEOUT));
        assertTrue(cancelled.cancel(true));

        // one call, for which all permits become free at once
        WorkerThread<Lease> granted = threads().start(() -> lock.acquire(LONG_WAIT));
        held.forEach(Lease::close);
        threads().join(granted, TestTime.TIMEOUT).close();
        acquireAllSoon(other, 3).forEach(Lease::close);

        queue.backend.onAcquire = FaultyBackend.Fault.LOSE_REPLY;
        assertThrows(LockBackendException.class, lock::tryAcquire);
        acquireAllSoon(other, 3).forEach(Lease::close);
        time().eventually("the subscriptions have ended", TestTime.TIMEOUT, () -> queue.backend.subscriptions() == 0);
    }

    private List<Lease> acquireAllSoon(DistributedLock lock, int permits) {
        return IntStream.range(0, permits)
                .mapToObj(i -> threads().join(lock.acquireAsync(LONG_WAIT), TestTime.TIMEOUT))
                .toList();
    }

    @Test
    @DisplayName(
            "PER-5 MUST grant a waiting call whichever permit is released, with a larger fencing token than that permit had")
    void per5_grantsWhicheverPermitIsReleased() throws Exception {
        Queue queue = new Queue(environment().faultyBackend());
        DistributedLock lock = queue.lock.withPermits(3);
        List<Lease> held = acquireEach(lock(queue.name, 3), 3);
        int subscriptions = held.size();

        for (Lease released : held) {
            // The subscription for the last grant outlasts its call by a moment.
            time().eventually(
                            "the subscriptions have ended", TestTime.TIMEOUT, () -> queue.backend.subscriptions() == 0);
            WorkerThread<Lease> waiter = queue.join(() -> lock.acquire(LONG_WAIT));
            awaitSubscriptions(queue.backend, subscriptions--);
            released.close();

            Lease lease = threads().join(waiter, TestTime.BEFORE_SAFETY_POLL);
            assertEquals(released.permit(), lease.permit());
            released.fencingToken()
                    .ifPresent(before -> assertTrue(
                            lease.fencingToken().orElse(0) > before, "the fencing token of a permit did not increase"));
        }
    }

    private void awaitSubscriptions(FaultyBackend backend, int count) {
        if (backend.feature(ReleaseSignals.class).isPresent()) {
            time().eventually(
                            "the call has a subscription for each permit of another manager",
                            TestTime.TIMEOUT,
                            () -> backend.subscriptions() == count);
        }
        time().elapse(Duration.ofMillis(50));
    }

    @Test
    @DisplayName(
            "PER-6 MUST keep to the largest of different numbers of permits, and count a lock without permits as permit 1")
    void per6_keepsToTheLargestNumber() throws Exception {
        String name = environment().newLockName();
        DistributedLock plain = lock(name, 1);
        DistributedLock two = lock(name, 2);
        DistributedLock three = lock(name, 3);

        Lease first = assertAcquired(plain.tryAcquire());
        assertEquals(1, first.permit());
        assertEquals(2, assertAcquired(two.tryAcquire()).permit());
        assertNoPermit(two);
        assertEquals(3, assertAcquired(three.tryAcquire()).permit());
        assertNoPermit(three);

        first.close();
        assertEquals(1, assertAcquired(two.tryAcquire()).permit());
        assertNoPermit(plain);
    }
}
