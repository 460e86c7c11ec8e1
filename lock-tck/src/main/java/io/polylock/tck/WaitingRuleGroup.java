// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The base class of the groups of rules about waiting calls. */
abstract class WaitingRuleGroup extends RuleGroup {

    /** A wait that does not end during a rule. */
    static final Duration LONG_WAIT = Duration.ofMinutes(10);

    /** The latest time of a safety poll on a store with release signals: 5 s after the last request, plus 20 %. */
    static final Duration SAFETY_POLL = Duration.ofSeconds(6);

    WaitingRuleGroup(Supplier<TckEnvironment> environment) {
        super(environment);
    }

    /**
     * Waits so long that unexpected requests show. Without release signals the next safety poll comes after at most 1.2 s. With release
     * signals it would take seconds, so this method waits only long enough to detect a manager that polls although it has a
     * subscription.
     */
    final void waitForPolls(FaultyBackend backend) {
        boolean hasSignals = backend.feature(ReleaseSignals.class).isPresent();
        time().elapse(Duration.ofMillis(hasSignals && !time().isVirtual() ? 500 : 1_300));
    }

    /** The queue of one manager for one lock. */
    final class Queue {

        final FaultyBackend backend;
        final RecordingListener listener = new RecordingListener();
        final LockManager manager;
        final String name = environment().newLockName();
        final DistributedLock lock;

        Queue(FaultyBackend backend) {
            this.backend = backend;
            this.manager = environment().manager(backend, listener);
            this.lock = environment().lockWithoutRenewal(manager, name, TestTime.LONG_TTL);
        }

        /** Acquires the lock with another client. */
        OtherHolder acquireByOtherClient() {
            return acquireBy(environment().faultyBackend());
        }

        private OtherHolder acquireBy(FaultyBackend other) {
            return new OtherHolder(other, acquire(other, name, TestTime.LONG_TTL));
        }

        /** Starts a waiting call on a thread, and returns when the call is in the queue. */
        <T> WorkerThread<T> join(Callable<T> waiting) {
            int before = listener.contended();
            WorkerThread<T> waiter = threads().start(waiting);
            awaitContendedAfter(before, waiter.result());
            return waiter;
        }

        WorkerThread<Lease> join(Duration wait) {
            return join(() -> lock.acquire(wait));
        }

        CompletableFuture<Lease> joinAsync(Duration wait) {
            int before = listener.contended();
            CompletableFuture<Lease> future = lock.acquireAsync(wait);
            awaitContendedAfter(before, future);
            return future;
        }

        private void awaitContendedAfter(int before, CompletableFuture<?> call) {
            time().eventually(
                            "the call is in the queue",
                            TestTime.TIMEOUT,
                            () -> listener.contended() > before || call.isCompletedExceptionally());
            if (listener.contended() == before) {
                assertTimedOut(backend, threads().failure(call, TestTime.TIMEOUT));
                time().assertInTime(
                                time().within(TestTime.BEFORE_SAFETY_POLL, () -> listener.contended() > before),
                                "a wait ended without a report that its lock was contended");
            }
        }

        /** Waits until the first call in the queue has a subscription and has sent the request that follows it. */
        void awaitSubscription() {
            time().eventually(
                            "the first call has a subscription and has asked again",
                            TestTime.TIMEOUT,
                            () -> backend.subscriptions() == 1
                                    && backend.acquires.get() > backend.acquiresBeforeSubscription);
            time().elapse(Duration.ofMillis(50));
        }
    }

    /** A client that holds the lock, and its request. */
    record OtherHolder(FaultyBackend backend, LockRequest request) {

        void release() {
            assertHeld(backend.release(request));
        }
    }

    /** Creates a queue on a store with release signals. Skips the rule if the backend has none. */
    Queue queueWithSignals() {
        FaultyBackend backend = environment().faultyBackend();
        environment().feature(backend, ReleaseSignals.class);
        return new Queue(backend);
    }
}
