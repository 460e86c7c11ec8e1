// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.manager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockException;
import io.polylock.LockTimeoutException;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** WAI: the order of waiting calls, their wake-up, and the requests that waiting causes. */
@ManagerRule
public abstract class WaitRules extends WaitingRuleGroup {

    @Test
    @DisplayName("WAI-1 MUST serve the waiting calls of one manager in the order in which they began to wait")
    void wai1_servesInOrder() {
        assertServedInOrder(new Queue(environment().faultyBackend()));
        assertServedInOrder(new Queue(environment().faultyBackend(Set.of(Handover.class, ReleaseSignals.class))));
    }

    private void assertServedInOrder(Queue queue) {
        OtherHolder holder = queue.acquireByOtherClient();
        List<Integer> served = Collections.synchronizedList(new ArrayList<>());
        List<WorkerThread<Boolean>> waiters = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            int number = i;
            waiters.add(queue.join(() -> queue.lock.call(LONG_WAIT, lease -> served.add(number))));
        }

        holder.release();

        waiters.forEach(waiter -> threads().join(waiter, TestTime.TIMEOUT));
        assertEquals(List.of(0, 1, 2, 3, 4), served);
    }

    @Test
    @DisplayName(
            "WAI-2 MUST give a released lock to a waiting call of another manager long before the next safety poll, if the store sends release signals")
    void wai2_aReleaseSignalWakesAWaitingCall() {
        for (int round = 0; round < 3; round++) {
            Queue queue = queueWithSignals();
            OtherHolder holder = queue.acquireByOtherClient();
            WorkerThread<Lease> waiter = threads().start(() -> queue.lock.acquire(LONG_WAIT));
            queue.awaitSubscription();

            holder.release();

            threads().join(waiter, TestTime.BEFORE_SAFETY_POLL).close();
        }
    }

    @Test
    @DisplayName(
            "WAI-3 MUST find a released lock by a safety poll when no release signal arrives: within 6 s if the store sends release signals, within 1.2 s if not")
    void wai3_aSafetyPollFindsAReleasedLock() {
        Queue withoutSignals = new Queue(environment().faultyBackend(Set.of(ReleaseSignals.class)));
        Queue missingSignals = new Queue(environment().faultyBackend());
        missingSignals.backend.onSignal = signal -> {};
        List<OtherHolder> holders =
                List.of(withoutSignals.acquireByOtherClient(), missingSignals.acquireByOtherClient());
        WorkerThread<Lease> unsignalled = withoutSignals.join(LONG_WAIT);
        WorkerThread<Lease> missesSignals = missingSignals.join(LONG_WAIT);
        time().elapse(Duration.ofMillis(300));

        long start = time().nanos();
        holders.forEach(OtherHolder::release);

        assertServedBySafetyPoll(unsignalled, start, Duration.ofMillis(1_200));
        assertServedBySafetyPoll(missesSignals, start, SAFETY_POLL);
    }

    private void assertServedBySafetyPoll(WorkerThread<Lease> waiter, long startNanos, Duration bound) {
        Duration latest = time().isVirtual() ? bound : bound.plus(TestTime.BEFORE_SAFETY_POLL);
        threads().join(waiter, latest.minus(time().since(startNanos))).close();
    }

    @Test
    @DisplayName(
            "WAI-4 MUST give the lock to a waiting call when the TTL of a holder ends that never releases it: at once if the store reported the end of the TTL")
    void wai4_anExpiredLockIsGrantedToAWaitingCall() {
        Queue queue = new Queue(environment().faultyBackend());
        LockBackend other = environment().backend();
        long start = time().nanos();
        acquire(other, queue.name, time().ttl());
        boolean reportsExpiry = assertContended(time().observe(
                                start,
                                time().ttl(),
                                () -> other.tryAcquire(environment().request(queue.name, time().ttl()))))
                .freeIn()
                .isPresent();

        WorkerThread<Lease> waiter = threads().start(() -> queue.lock.acquire(LONG_WAIT));

        Duration bound = reportsExpiry && time().lag().isZero()
                ? time().ttl()
                : time().ttl().plus(time().lag()).plus(SAFETY_POLL);
        threads().join(waiter, bound.plus(TestTime.BEFORE_SAFETY_POLL)).close();
    }

    @Test
    @DisplayName("WAI-5 MUST continue to wait when another client takes the lock after a release signal")
    void wai5_waitsOnWhenAnotherClientWasFaster() {
        Queue one = new Queue(environment().faultyBackend());
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock same =
                environment().lockWithoutRenewal(environment().manager(backend), one.name, TestTime.LONG_TTL);
        OtherHolder holder = one.acquireByOtherClient();
        WorkerThread<Lease> first = one.join(LONG_WAIT);
        WorkerThread<Lease> second = threads().start(() -> same.acquire(LONG_WAIT));
        time().eventually("both calls wait", TestTime.TIMEOUT, () -> backend.acquires.get() > 0);
        time().elapse(Duration.ofMillis(200));

        holder.release();
        one.backend.sendFalseSignals();
        backend.sendFalseSignals();

        time().eventually(
                        "one of the two calls has the lock",
                        TestTime.TIMEOUT,
                        () -> first.result().isDone() || second.result().isDone());
        time().elapse(Duration.ofMillis(200));
        boolean firstWon = first.result().isDone();
        WorkerThread<Lease> winner = firstWon ? first : second;
        WorkerThread<Lease> loser = firstWon ? second : first;
        assertFalse(loser.result().isDone(), "the other call did not continue to wait");
        threads().join(winner, TestTime.TIMEOUT).close();
        threads().join(loser, TestTime.TIMEOUT).close();
    }

    @Test
    @DisplayName(
            "WAI-6 MUST end each waiting call at its own deadline, even while the request of the first one in the queue hangs")
    void wai6_everyDeadlineHolds() {
        Queue queue = new Queue(environment().faultyBackend());
        AtomicInteger hanging = new AtomicInteger();
        AtomicBoolean answerNow = new AtomicBoolean();
        queue.backend.onAcquire = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                hanging.incrementAndGet();
                time().within(TestTime.TIMEOUT, answerNow::get);
                return FaultyBackend.Fault.LOSE_REQUEST.around(request);
            }
        };
        WorkerThread<Lease> first = threads().start(() -> queue.lock.acquire(LONG_WAIT));
        time().eventually("the first call sends a request", TestTime.TIMEOUT, () -> hanging.get() == 1);

        Duration wait = Duration.ofMillis(400);
        long start = time().nanos();
        WorkerThread<Lease> second = threads().start(() -> queue.lock.acquire(wait));
        CompletableFuture<Lease> third = queue.lock.acquireAsync(wait);

        assertInstanceOf(LockException.class, threads().failure(second, TestTime.BEFORE_SAFETY_POLL));
        assertInstanceOf(LockException.class, threads().failure(third, TestTime.BEFORE_SAFETY_POLL));
        Duration took = time().since(start);
        assertTrue(took.compareTo(wait) >= 0, "the wait ended early, after " + took);
        assertEquals(1, hanging.get(), "requests while one of them hangs");
        queue.backend.onAcquire = FaultyBackend.Fault.NONE;
        answerNow.set(true);
        threads().join(first, TestTime.TIMEOUT).close();
    }

    @Test
    @DisplayName(
            "WAI-7 MUST serve the next call in the queue when the calls before it gave up, and MUST NOT keep a lock for a call that gave up")
    void wai7_aCallThatGaveUpDoesNotBlockTheQueue() {
        Queue queue = new Queue(environment().faultyBackend());
        OtherHolder holder = queue.acquireByOtherClient();
        WorkerThread<Lease> head = queue.join(LONG_WAIT);
        WorkerThread<Lease> shortWait = queue.join(Duration.ofMillis(300));
        WorkerThread<Lease> queued = queue.join(LONG_WAIT);
        CompletableFuture<Lease> cancelled = queue.joinAsync(LONG_WAIT);
        WorkerThread<Lease> lastCall = queue.join(LONG_WAIT);

        threads().interrupt(queued);
        assertInstanceOf(InterruptedException.class, threads().failure(queued, TestTime.BEFORE_SAFETY_POLL));
        assertTrue(cancelled.cancel(false));
        threads().interrupt(head);
        assertInstanceOf(InterruptedException.class, threads().failure(head, TestTime.BEFORE_SAFETY_POLL));
        // If the interrupt has ended a request, the manager may hold the lock itself, and reports an unknown outcome.
        assertInstanceOf(LockException.class, threads().failure(shortWait, TestTime.TIMEOUT));
        holder.release();

        threads().join(lastCall, TestTime.TIMEOUT).close();
        assertTrue(environment().isFree(environment().backend(), queue.name), "a call that gave up holds the lock");
    }

    @Test
    @DisplayName(
            "WAI-8 MUST NOT send more requests while many calls wait than while one does, and MUST NOT need more than four requests for each call that it serves")
    void wai8_manyWaitingCallsSendAsFewRequestsAsOne() {
        int callers = 30;
        Queue queue = new Queue(environment().faultyBackend());
        OtherHolder holder = queue.acquireByOtherClient();
        List<WorkerThread<Void>> waiters = new ArrayList<>();
        for (int i = 0; i < callers; i++) {
            waiters.add(threads().start(() -> {
                queue.lock.run(LONG_WAIT, lease -> {});
                return null;
            }));
        }
        time().eventually("all calls are in the queue", TestTime.TIMEOUT, () -> queue.listener.contended() == callers);
        boolean hasSignals = queue.backend.feature(ReleaseSignals.class).isPresent();
        if (hasSignals) {
            queue.awaitSubscription();
        }
        waitForPolls(queue.backend);
        int requests = queue.backend.acquireRequests();
        // Pauses double up to 1 s until the manager has a subscription. This also limits a flood of signals.
        assertTrue(requests <= 16, requests + " requests while the lock was held");
        int withSubscription = hasSignals ? requests - queue.backend.acquiresBeforeSubscription : 0;
        int polls = withSubscription - queue.backend.signals.get();
        assertTrue(polls <= 5, polls + " requests beyond one for each signal, despite a subscription");

        holder.release();
        waiters.forEach(waiter -> threads().join(waiter, TestTime.TIMEOUT));

        int served = queue.backend.acquireRequests() + queue.backend.releases.get() - requests;
        assertTrue(served <= 4 * callers, served + " requests to serve " + callers + " calls");
    }

    @Test
    @DisplayName(
            "WAI-9 MUST ask the store once and at once when the wait is zero, even if other calls are in the queue")
    void wai9_aWaitOfZeroDoesNotQueue() {
        Queue queue = new Queue(environment().faultyBackend());
        OtherHolder holder = queue.acquireByOtherClient();
        WorkerThread<Lease> lastCall = queue.join(LONG_WAIT);
        time().elapse(Duration.ofMillis(100));
        ConcurrentLinkedQueue<Thread> askers = new ConcurrentLinkedQueue<>();
        queue.backend.onAcquire = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                askers.add(Thread.currentThread());
                return request.get();
            }
        };

        WorkerThread<Lease> immediate = threads().start(() -> queue.lock.acquire(Duration.ZERO));
        assertInstanceOf(LockTimeoutException.class, threads().failure(immediate, TestTime.BEFORE_SAFETY_POLL));

        assertEquals(
                1, askers.stream().filter(immediate.thread()::equals).count(), "requests of a call whose wait is zero");
        holder.release();
        threads().join(lastCall, TestTime.TIMEOUT).close();
    }

    @Test
    @DisplayName(
            "WAI-10 MUST NOT miss a release that happens between the contended answer and the start of the subscription")
    void wai10_noReleaseIsMissedBeforeTheSubscription() throws Exception {
        Queue before = queueWithSignals();
        OtherHolder first = before.acquireByOtherClient();
        before.backend.onSubscribe = releasing(first, Order.FIRST);
        threads()
                .join(threads().start(() -> before.lock.acquire(LONG_WAIT)), TestTime.BEFORE_SAFETY_POLL)
                .close();

        Queue after = queueWithSignals();
        OtherHolder second = after.acquireByOtherClient();
        after.backend.onSubscribe = releasing(second, Order.LAST);
        threads()
                .join(threads().start(() -> after.lock.acquire(LONG_WAIT)), TestTime.BEFORE_SAFETY_POLL)
                .close();

        Queue raced = queueWithSignals();
        LockBackend other = environment().backend();
        for (int round = 0; round < 40; round++) {
            LockRequest holder = acquire(other, environment().newLockName(), TestTime.LONG_TTL);
            DistributedLock wanted = environment()
                    .lockWithoutRenewal(raced.manager, holder.name().value(), TestTime.LONG_TTL);
            CyclicBarrier start = new CyclicBarrier(2);
            Duration head = Duration.ofNanos(25_000L * round);
            WorkerThread<Lease> waiter = threads().start(() -> {
                start.await(TestTime.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                return wanted.acquire(LONG_WAIT);
            });
            start.await(TestTime.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            time().elapse(head);
            assertHeld(other.release(holder));
            threads().join(waiter, TestTime.BEFORE_SAFETY_POLL).close();
        }
    }

    private enum Order {
        FIRST,
        LAST
    }

    /** Releases the lock just before the subscription begins, or just after it was confirmed. */
    private static FaultyBackend.Fault releasing(OtherHolder holder, Order order) {
        return new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                if (order == Order.FIRST) {
                    holder.release();
                    return request.get();
                }
                T confirmed = request.get();
                holder.release();
                return confirmed;
            }
        };
    }

    @Test
    @DisplayName("WAI-11 MUST end all requests and subscriptions for a lock together with its last waiting call")
    void wai11_leavesNothingBehind() {
        Queue queue = new Queue(environment().faultyBackend());
        OtherHolder holder = queue.acquireByOtherClient();
        WorkerThread<Lease> late = queue.join(TestTime.SHORT_WAIT);
        WorkerThread<Lease> interrupted = queue.join(LONG_WAIT);
        CompletableFuture<Lease> cancelled = queue.joinAsync(LONG_WAIT);
        threads().interrupt(interrupted);
        cancelled.cancel(false);
        assertTimedOut(queue.backend, threads().failure(late, TestTime.TIMEOUT));
        time().eventually("the subscription has ended", TestTime.TIMEOUT, () -> queue.backend.subscriptions() == 0);
        int requests = queue.backend.acquireRequests();

        waitForPolls(queue.backend);

        assertEquals(requests, queue.backend.acquireRequests(), "requests after the last call gave up");
        holder.release();
        assertTrue(environment().isFree(environment().backend(), queue.name), "a call that gave up holds the lock");
    }

    @Test
    @DisplayName(
            "WAI-12 MUST tolerate false, duplicate and late release signals: each of them causes at most one request, and none moves a deadline")
    void wai12_toleratesWrongSignals() {
        Queue queue = queueWithSignals();
        OtherHolder holder = queue.acquireByOtherClient();
        Duration wait = time().scaled(Duration.ofMillis(400));
        long start = time().nanos();
        WorkerThread<Lease> waiter = threads().start(() -> queue.lock.acquire(wait));
        time().eventually(
                        "the call has a subscription",
                        TestTime.TIMEOUT,
                        () -> queue.backend.subscriptions() == 1
                                || waiter.result().isDone());
        int signals = 0;
        while (!waiter.result().isDone() && time().since(start).compareTo(TestTime.TIMEOUT) < 0) {
            queue.backend.sendFalseSignals();
            signals++;
            time().elapse(Duration.ofMillis(50));
        }

        assertTimedOut(queue.backend, threads().failure(waiter, TestTime.TIMEOUT));
        Duration took = time().since(start);
        assertTrue(
                took.compareTo(wait) >= 0 && took.compareTo(wait.plus(TestTime.BEFORE_SAFETY_POLL)) < 0,
                "a wait of " + wait + " took " + took);
        int requests = queue.backend.acquireRequests();
        time().assertInTime(signals > 0, "a wait ended before it had a subscription");
        int withSubscription = requests - queue.backend.acquiresBeforeSubscription;
        int allSignals = signals + queue.backend.signals.get();
        assertTrue(withSubscription <= allSignals + 3, withSubscription + " requests for " + allSignals + " signals");

        queue.backend.sendFalseSignals();
        time().elapse(Duration.ofMillis(100));
        assertEquals(requests, queue.backend.acquireRequests(), "requests after a late signal");

        queue.backend.onSignal = signal -> {
            signal.run();
            signal.run();
        };
        WorkerThread<Lease> next = threads().start(() -> queue.lock.acquire(LONG_WAIT));
        queue.awaitSubscription();
        holder.release();
        threads().join(next, TestTime.BEFORE_SAFETY_POLL).close();
        assertTrue(
                environment().isFree(environment().backend(), queue.name),
                "the lock is still taken after a duplicate signal");
    }

    @Test
    @DisplayName("WAI-13 MUST NOT ask the store for a lock that the same manager holds, except by a safety poll")
    void wai13_sendsNoRequestsForItsOwnLeases() throws Exception {
        Queue queue = new Queue(environment().faultyBackend());
        Lease lease = assertAcquired(queue.lock.tryAcquire());
        List<WorkerThread<Lease>> waiters = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            waiters.add(queue.join(() -> queue.lock.call(LONG_WAIT, held -> held)));
        }
        waitForPolls(queue.backend);

        int requests = queue.backend.acquireRequests();
        assertTrue(requests <= 2, requests - 1 + " requests for a lock that the manager itself holds");
        lease.close();
        waiters.forEach(waiter -> threads().join(waiter, TestTime.TIMEOUT));
    }

    @Test
    @DisplayName("WAI-14 MUST NOT poll at the same moments as other managers")
    void wai14_pollsAreSpread() throws Exception {
        Queue one = new Queue(environment().faultyBackend(Set.of(ReleaseSignals.class)));
        one.acquireByOtherClient();
        FaultyBackend backend = environment().faultyBackend(Set.of(ReleaseSignals.class));
        DistributedLock same =
                environment().lockWithoutRenewal(environment().manager(backend), one.name, TestTime.LONG_TTL);
        List<List<Long>> requests = List.of(new ArrayList<>(), new ArrayList<>());
        one.backend.onAcquire = recordingTimes(requests.get(0));
        backend.onAcquire = recordingTimes(requests.get(1));

        CyclicBarrier start = new CyclicBarrier(2);
        List<WorkerThread<Lease>> waiters = new ArrayList<>();
        for (DistributedLock lock : List.of(one.lock, same)) {
            waiters.add(threads().start(() -> {
                start.await(TestTime.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                return lock.acquire(Duration.ofMillis(600));
            }));
        }
        waiters.forEach(waiter -> threads().failure(waiter, TestTime.TIMEOUT));

        AtomicBoolean spread = new AtomicBoolean();
        int both = Math.min(requests.get(0).size(), requests.get(1).size());
        IntStream.range(0, both).forEach(i -> {
            long apart = Math.abs(requests.get(0).get(i) - requests.get(1).get(i));
            spread.compareAndSet(false, apart > 1_000_000);
        });
        assertTrue(spread.get(), "two managers sent their requests at the same times: " + requests);
    }

    /** Records the times at which requests are sent. */
    private FaultyBackend.Fault recordingTimes(List<Long> moments) {
        List<Long> guarded = Collections.synchronizedList(moments);
        return new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                guarded.add(time().nanos());
                return request.get();
            }
        };
    }

    @Test
    @DisplayName("WAI-15 MUST keep the deadline of a wait when the wall clock is changed")
    void wai15_deadlinesIgnoreTheWallClock() {
        Queue queue = new Queue(environment().faultyBackend());
        queue.acquireByOtherClient();
        Duration wait = TestTime.SHORT_WAIT;
        for (Duration offset : List.of(Duration.ofHours(1), Duration.ofHours(-1))) {
            long start = time().nanos();
            WorkerThread<Lease> waiter = queue.join(wait);
            CompletableFuture<Lease> future = queue.joinAsync(wait);

            time().moveWallClock(offset);

            assertTimedOut(queue.backend, threads().failure(waiter, TestTime.BEFORE_SAFETY_POLL));
            Duration took = time().since(start);
            assertTimedOut(queue.backend, threads().failure(future, TestTime.BEFORE_SAFETY_POLL));
            assertTrue(took.compareTo(wait) >= 0, "a wait of " + wait + " took " + took);
        }
    }

    @Test
    @DisplayName("WAI-16 MUST NOT delay a waiting call by a subscription that is slow or refused")
    void wai16_aSubscriptionDelaysNoCall() {
        AtomicBoolean over = new AtomicBoolean();
        FaultyBackend.Fault hanging = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                time().within(TestTime.TIMEOUT, over::get);
                return FaultyBackend.Fault.UNREACHABLE.around(request);
            }
        };
        try {
            for (FaultyBackend.Fault fault : List.of(FaultyBackend.Fault.REFUSE, hanging)) {
                Queue queue = queueWithSignals();
                queue.backend.onSubscribe = fault;
                OtherHolder holder = queue.acquireByOtherClient();
                WorkerThread<Lease> waiter = queue.join(LONG_WAIT);
                time().elapse(Duration.ofMillis(30));

                holder.release();

                threads().join(waiter, TestTime.BEFORE_SAFETY_POLL).close();
            }
        } finally {
            over.set(true);
        }
    }
}
