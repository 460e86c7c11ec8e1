// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.manager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockException;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.ReleaseSignals;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.probe.RecordingListener;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** HND: hand-over between the waiting calls of one manager. */
@ManagerRule
public abstract class HandoverRules extends WaitingRuleGroup {

    /** The largest number of hand-overs in a series. */
    private static final int LONGEST_SERIES = 16;

    private Queue queueWithHandover() {
        FaultyBackend backend = environment().faultyBackend();
        environment().feature(backend, Handover.class);
        return new Queue(backend);
    }

    @Test
    @DisplayName(
            "HND-4 MUST pass a released lock to the first call in the queue of the same manager with one request and a larger fencing token, and MUST end the lease of the giver")
    void hnd4_aReleaseServesTheNextWaitingCall() throws Exception {
        Queue queue = queueWithHandover();
        Lease giver = assertAcquired(queue.lock.tryAcquire());
        WorkerThread<Lease> nextHolder = queue.join(LONG_WAIT);
        WorkerThread<Lease> last = queue.join(LONG_WAIT);

        assertEquals(ReleaseOutcome.RELEASED, giver.release());

        Lease lease = threads().join(nextHolder, TestTime.BEFORE_SAFETY_POLL);
        assertFalse(last.result().isDone(), "two calls hold the lock");
        assertFalse(giver.isHeld());
        assertTrue(lease.isHeld());
        giver.fencingToken()
                .ifPresent(given ->
                        assertTrue(lease.fencingToken().orElseThrow() > given, "the fencing token did not increase"));
        assertEquals(ReleaseOutcome.RELEASED, giver.release(), "a second release");
        assertEquals(
                List.of(1, 1, 0),
                List.of(queue.backend.acquires.get(), queue.backend.handovers.get(), queue.backend.releases.get()),
                "acquires, hand-overs and releases");
        lease.close();
        threads().join(last, TestTime.BEFORE_SAFETY_POLL).close();
        assertTrue(environment().isFree(environment().backend(), queue.name));
    }

    @Test
    @DisplayName(
            "HND-5 MUST give the lock to a waiting call of another manager after 16 hand-overs or 50 ms of hand-overs (250 ms for its first turn at an overloaded lock), if the store sends release signals")
    void hnd5_aSeriesOfHandoversIsLimited() {
        Queue queue = queueWithHandover();
        environment().feature(queue.backend, ReleaseSignals.class);
        FaultyBackend otherBackend = environment().faultyBackend();
        DistributedLock wanted =
                environment().lockWithoutRenewal(environment().manager(otherBackend), queue.name, TestTime.LONG_TTL);
        AtomicBoolean waits = new AtomicBoolean();
        AtomicBoolean served = new AtomicBoolean();
        AtomicInteger others = new AtomicInteger();
        int limit = 2_000;

        List<WorkerThread<Void>> localCallers = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            localCallers.add(threads().start(() -> {
                while (!served.get() && others.get() < limit) {
                    queue.lock.run(LONG_WAIT, lease -> {
                        time().elapse(Duration.ofMillis(1));
                        if (waits.get() && !served.get()) {
                            others.incrementAndGet();
                        }
                    });
                }
                return null;
            }));
        }
        time().eventually("the lock is handed over", TestTime.TIMEOUT, () -> queue.backend.handovers.get() > 0);
        WorkerThread<Lease> otherManager = threads().start(() -> wanted.acquire(LONG_WAIT));
        time().eventually(
                        "the other manager has a subscription",
                        TestTime.TIMEOUT,
                        () -> otherBackend.subscriptions() == 1
                                || otherManager.result().isDone());
        waits.set(true);

        Lease lease = threads().join(otherManager, TestTime.TIMEOUT.multipliedBy(2));
        served.set(true);
        lease.close();
        localCallers.forEach(localCaller -> threads().join(localCaller, TestTime.TIMEOUT));
        int bound = time().isVirtual() ? LONGEST_SERIES + 1 : limit - 1;
        assertTrue(others.get() <= bound, others.get() + " calls were served before the one of the other manager");
    }

    @Test
    @DisplayName("HND-6 MUST pass on or free a lock that was handed over to a call that gave up in the meantime")
    void hnd6_aHandoverToACallThatGaveUpIsPassedOn() throws Exception {
        Queue cancelled = queueWithHandover();
        CompletableFuture<CompletableFuture<Lease>> nextHolder = new CompletableFuture<>();
        giveUpDuringHandover(cancelled, 1, () -> nextHolder.join().cancel(false), () -> {
            nextHolder.complete(cancelled.joinAsync(LONG_WAIT));
            return nextHolder.join();
        });
        assertTrue(nextHolder.join().isCancelled());

        Queue interrupted = queueWithHandover();
        CompletableFuture<WorkerThread<Lease>> thread = new CompletableFuture<>();
        giveUpDuringHandover(
                interrupted,
                0,
                () -> {
                    threads().interrupt(thread.join());
                    time().eventually(
                                    "the interrupted call has ended",
                                    TestTime.TIMEOUT,
                                    thread.join().result()::isDone);
                },
                () -> {
                    thread.complete(interrupted.join(LONG_WAIT));
                    return thread.join().result();
                });
        assertInstanceOf(InterruptedException.class, threads().failure(thread.join(), TestTime.TIMEOUT));

        Queue late = queueWithHandover();
        CompletableFuture<WorkerThread<Lease>> timedOut = new CompletableFuture<>();
        giveUpDuringHandover(
                late,
                1,
                () -> time().eventually(
                                "the wait of the call has ended",
                                TestTime.TIMEOUT,
                                timedOut.join().result()::isDone),
                () -> {
                    timedOut.complete(late.join(Duration.ofMillis(300)));
                    return timedOut.join().result();
                });
        assertInstanceOf(LockException.class, threads().failure(timedOut.join(), TestTime.TIMEOUT));
    }

    /**
     * Lets a call give up just after the store has handed the lock over to it. The next calls must get the lock, which must be free
     * afterwards.
     */
    private void giveUpDuringHandover(
            Queue queue, int followers, Runnable giveUp, Supplier<CompletableFuture<Lease>> joining) throws Exception {
        Lease giver = assertAcquired(queue.lock.tryAcquire());
        CompletableFuture<Lease> nextHolder = joining.get();
        List<WorkerThread<Lease>> next = new ArrayList<>();
        for (int i = 0; i < followers; i++) {
            next.add(queue.join(LONG_WAIT));
        }
        AtomicInteger times = new AtomicInteger();
        queue.backend.onHandOver = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                T answer = request.get();
                if (times.getAndIncrement() == 0) {
                    giveUp.run();
                }
                return answer;
            }
        };

        giver.release();

        time().eventually("the call gave up", TestTime.TIMEOUT, nextHolder::isCompletedExceptionally);
        next.forEach(follower ->
                threads().join(follower, TestTime.BEFORE_SAFETY_POLL).close());
        time().eventually(
                        "the lock is free",
                        TestTime.BEFORE_SAFETY_POLL,
                        () -> environment().isFree(environment().backend(), queue.name));
    }

    @Test
    @DisplayName(
            "HND-7 MUST NOT block all owners for a TTL, or let two owners hold the lock, when a hand-over got no answer; the release returns UNKNOWN")
    void hnd7_anUnknownHandoverIsUndone() throws Exception {
        unanswered(FaultyBackend.Fault.LOSE_REPLY);
        unanswered(FaultyBackend.Fault.LOSE_REQUEST);
    }

    private void unanswered(FaultyBackend.Fault fault) throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        environment().feature(backend, Handover.class);
        RecordingListener listener = new RecordingListener();
        LockManager manager = environment()
                .manager(
                        backend,
                        options ->
                                options.withAnswerWithin(Duration.ofSeconds(1)).withListener(listener));
        DistributedLock lock =
                environment().lockWithoutRenewal(manager, environment().newLockName(), TestTime.LONG_TTL);
        LockBackend other = environment().backend();
        Lease giver = assertAcquired(lock.tryAcquire());
        WorkerThread<Lease> nextHolder = threads().start(() -> lock.acquire(LONG_WAIT));
        time().eventually("the call is in the queue", TestTime.TIMEOUT, () -> listener.contended() == 1);
        AtomicInteger times = new AtomicInteger();
        backend.onHandOver = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                return times.getAndIncrement() == 0 ? fault.around(request) : request.get();
            }
        };

        assertEquals(ReleaseOutcome.UNKNOWN, giver.release());

        Lease lease = threads().join(nextHolder, TestTime.TIMEOUT);
        for (int i = 0; i < 12; i++) { // longer than the pause before the undo is repeated
            assertContended(other.tryAcquire(environment().request(lock.name(), TestTime.LONG_TTL)));
            time().elapse(Duration.ofMillis(100));
        }
        assertTrue(lease.isHeld());
        assertEquals(ReleaseOutcome.RELEASED, lease.release());
        assertTrue(environment().isFree(other, lock.name()));
    }
}
