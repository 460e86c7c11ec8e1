// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.manager;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.LockEvent.WokenBy;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.probe.RecordingListener;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** OBS: the events that a listener receives. */
@ManagerRule
public abstract class ListenerRules extends WaitingRuleGroup {

    private static List<Class<?>> kinds(RecordingListener listener) {
        List<Class<?>> kinds = new ArrayList<>();
        for (LockEvent event : listener.all()) {
            if (kinds.isEmpty() || !kinds.get(kinds.size() - 1).equals(event.getClass())) {
                kinds.add(event.getClass());
            }
        }
        return kinds;
    }

    private static void assertBetween(Duration least, Duration most, Duration actual, String what) {
        assertTrue(
                actual.compareTo(least) >= 0 && actual.compareTo(most) <= 0,
                what + " " + actual + " is not between " + least + " and " + most);
    }

    @Test
    @DisplayName(
            "OBS-1 MUST report to a listener, in order, that a lease was acquired, with its fencing token, renewed, with the remaining margin, and released, with the time for which it was held")
    void obs1_reportsTheLifeOfALease() throws Exception {
        RecordingListener listener = new RecordingListener();
        LockManager manager = environment().manager(environment().backend(), listener);
        Duration ttl = time().renewedTtl();
        long start = time().nanos();
        Lease lease = acquireRenewableLease(manager, ttl);
        long got = time().nanos();
        time().eventually(
                        "the lease is renewed",
                        TestTime.TIMEOUT,
                        () -> listener.all(LockEvent.Renewed.class).size() > 1 || !lease.isHeld());
        leases().assertStillHeld(lease);
        Duration least = time().since(got);
        leases().close(lease);
        Duration most = time().since(start);
        time().eventually(
                        "the release is reported",
                        TestTime.TIMEOUT,
                        () -> !listener.all(LockEvent.Released.class).isEmpty());

        assertEquals(
                List.of(LockEvent.Acquired.class, LockEvent.Renewed.class, LockEvent.Released.class), kinds(listener));
        LockEvent.Acquired acquired = listener.all(LockEvent.Acquired.class).get(0);
        assertEquals(WokenBy.FIRST_ASK, acquired.wokenBy());
        assertEquals(lease.fencingToken(), acquired.fencingToken());
        assertBetween(Duration.ZERO, Duration.ofNanos(got - start), acquired.waited(), "waited");
        List<Duration> margins = listener.all(LockEvent.Renewed.class).stream()
                .map(LockEvent.Renewed::margin)
                .toList();
        assertBetween(
                Duration.ofNanos(1), ttl.multipliedBy(3).dividedBy(4), Collections.min(margins), "the least margin");
        // The manager repeats a slow renewal, and the later of the two answers finds a lease that was just renewed.
        assertBetween(Duration.ofNanos(1), ttl, Collections.max(margins), "the largest margin");
        LockEvent.Released released = listener.all(LockEvent.Released.class).get(0);
        assertEquals(ReleaseOutcome.RELEASED, released.outcome());
        assertBetween(least, most, released.held(), "held");
        listener.all().forEach(event -> assertEquals(lease.lockName(), event.lockName()));
    }

    @Test
    @DisplayName(
            "OBS-2 MUST report to a listener, once for each call, that the lock was contended, and how the wait ended: how long it took and what woke the call")
    void obs2_reportsWaiting() {
        Queue queue = new Queue(environment().faultyBackend());
        OtherHolder holder = queue.acquireByOtherClient();
        Duration wait = time().scaled(Duration.ofMillis(500));
        assertTimedOut(queue.backend, threads().failure(queue.join(wait), TestTime.TIMEOUT));
        time().eventually(
                        "the timeout is reported",
                        TestTime.TIMEOUT,
                        () -> !queue.listener.all(LockEvent.TimedOut.class).isEmpty());
        List<Class<?>> kinds = kinds(queue.listener);
        if (kinds.contains(LockEvent.Undo.class) && queue.backend.ranOutOfTime()) {
            throw new TooLateException("a request used up the rest of a wait, and was undone");
        }
        assertEquals(List.of(LockEvent.Contended.class, LockEvent.TimedOut.class), kinds);
        assertBetween(
                wait,
                TestTime.TIMEOUT,
                queue.listener.all(LockEvent.TimedOut.class).get(0).waited(),
                "waited");

        WorkerThread<Lease> first = queue.join(LONG_WAIT);
        WorkerThread<Lease> second = queue.join(LONG_WAIT);
        time().elapse(wait);
        holder.release();
        threads().join(first, TestTime.TIMEOUT).close();
        threads().join(second, TestTime.TIMEOUT).close();
        time().eventually(
                        "both releases are reported",
                        TestTime.TIMEOUT,
                        () -> queue.listener.all(LockEvent.Released.class).size() == 2);

        List<LockEvent.Acquired> acquired = queue.listener.all(LockEvent.Acquired.class);
        assertEquals(2, acquired.size());
        for (LockEvent.Acquired each : acquired) {
            assertBetween(wait, TestTime.TIMEOUT.multipliedBy(3), each.waited(), "waited");
            assertFalse(
                    each.wokenBy() == WokenBy.FIRST_ASK,
                    "a waiting call reports that it got the lock at the first request");
        }
        WokenBy woken = acquired.get(1).wokenBy();
        assertTrue(
                woken == WokenBy.HAND_OVER || woken == WokenBy.LOCAL_RELEASE,
                "the lock came from the same manager, but the call was woken by " + woken);
        assertEquals(3, queue.listener.contended(), "calls that found the lock contended");
    }

    @Test
    @DisplayName(
            "OBS-3 MUST report a loss to a listener, with its cause and the time for which the lease was held, before the release that finds the loss")
    void obs3_reportsALoss() throws Exception {
        RecordingListener listener = new RecordingListener();
        LockManager manager = environment().manager(environment().backend(), listener);
        Lease lease = acquireShortLease(manager, environment().newLockName(), time().ttl());
        long granted = time().nanos();
        time().eventually(
                        "the loss is reported",
                        TestTime.TIMEOUT,
                        () -> !listener.all(LockEvent.Lost.class).isEmpty());
        time().outlast(time().ttl().multipliedBy(5).dividedBy(4).minus(time().since(granted)));
        lease.release();
        time().eventually(
                        "the release is reported",
                        TestTime.TIMEOUT,
                        () -> !listener.all(LockEvent.Released.class).isEmpty());

        assertEquals(
                List.of(LockEvent.Acquired.class, LockEvent.Lost.class, LockEvent.Released.class), kinds(listener));
        LockEvent.Lost lost = listener.all(LockEvent.Lost.class).get(0);
        assertEquals(LossCause.EXPIRED, lost.cause());
        assertBetween(time().ttl().multipliedBy(4).dividedBy(5), TestTime.TIMEOUT, lost.held(), "held");
        LockEvent.Released released = listener.all(LockEvent.Released.class).get(0);
        assertEquals(ReleaseOutcome.NOT_HELD, released.outcome());
        assertEquals(lost.held(), released.held(), "held until the loss");
    }

    @Test
    @DisplayName("OBS-4 MUST NOT let a listener that throws or blocks affect locks or other listeners")
    void obs4_aBadListenerAffectsNoOther() throws Exception {
        CountDownLatch unblock = new CountDownLatch(1);
        RecordingListener blocking = new RecordingListener(event -> await(unblock));
        RecordingListener throwing = new RecordingListener(event -> {
            throw new IllegalStateException("the test kit lets a listener fail");
        });
        CountDownLatch delivered = new CountDownLatch(4);
        RecordingListener good = new RecordingListener();
        RecordingListener counting = new RecordingListener(event -> {
            good.record(event);
            delivered.countDown();
        });
        LockManager manager = environment()
                .manager(
                        environment().backend(),
                        options -> options.withListener(blocking)
                                .withListener(throwing)
                                .withListener(counting));
        DistributedLock lock =
                environment().lockWithoutRenewal(manager, environment().newLockName(), TestTime.LONG_TTL);

        // in real time and on a separate thread, because a virtual clock waits for the blocked listener
        CompletableFuture<List<ReleaseOutcome>> work =
                CompletableFuture.supplyAsync(() -> List.of(use(lock), use(lock)));
        try {
            assertEquals(
                    List.of(ReleaseOutcome.RELEASED, ReleaseOutcome.RELEASED),
                    assertDoesNotThrow(
                            () -> work.get(TestTime.BEFORE_SAFETY_POLL.toSeconds(), TimeUnit.SECONDS),
                            "acquiring and releasing while a listener blocks"));
            await(delivered);
            assertEquals(
                    List.of(
                            LockEvent.Acquired.class,
                            LockEvent.Released.class,
                            LockEvent.Acquired.class,
                            LockEvent.Released.class),
                    kinds(good));
            assertEquals(List.of(), blocking.all());
        } finally {
            unblock.countDown();
        }
    }

    @Test
    @DisplayName(
            "OBS-5 MUST report to a listener, once for each call, that the store did not answer or refused the request, with the outcome and the time that the call took")
    void obs5_reportsAFailedCall() {
        Queue queue = new Queue(environment().faultyBackend());
        queue.backend.onAcquire = FaultyBackend.Fault.REFUSE;
        assertThrows(LockBackendException.class, queue.lock::tryAcquire);
        assertThrows(LockBackendException.class, () -> queue.lock.acquire(LONG_WAIT));
        assertInstanceOf(
                LockBackendException.class, threads().failure(queue.lock.acquireAsync(LONG_WAIT), TestTime.TIMEOUT));
        queue.backend.onAcquire = FaultyBackend.Fault.LOSE_REQUEST;
        assertThrows(LockBackendException.class, () -> queue.lock.acquire(Duration.ZERO));
        time().eventually(
                        "all failed calls are reported",
                        TestTime.TIMEOUT,
                        () -> queue.listener.all(LockEvent.Failed.class).size() >= 4);

        List<LockEvent.Failed> failed = queue.listener.all(LockEvent.Failed.class);
        assertEquals(
                List.of(Outcome.REFUSED, Outcome.REFUSED, Outcome.REFUSED, Outcome.UNKNOWN),
                failed.stream().map(LockEvent.Failed::outcome).toList());
        for (LockEvent.Failed each : failed) {
            assertEquals(queue.name, each.lockName());
            assertBetween(Duration.ZERO, TestTime.TIMEOUT, each.waited(), "waited");
        }
        assertEquals(List.of(), queue.listener.all(LockEvent.TimedOut.class));
    }

    private static void await(CountDownLatch latch) {
        try {
            assertTrue(latch.await(TestTime.TIMEOUT.toSeconds(), TimeUnit.SECONDS), "the event did not arrive");
        } catch (InterruptedException managerClosed) {
            Thread.currentThread().interrupt();
        }
    }

    private static ReleaseOutcome use(DistributedLock lock) {
        try {
            return assertAcquired(lock.tryAcquire()).release();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
