// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.internal.common.EngineSettings;
import io.polylock.internal.concurrent.FutureCompleter;
import io.polylock.internal.concurrent.ReliableExecutor;
import io.polylock.internal.concurrent.SharedTimer;
import io.polylock.internal.event.EventPublisher;
import io.polylock.internal.lease.LeaseRenewer;
import io.polylock.internal.lease.LeaseServices;
import io.polylock.internal.lease.RenewalScheduler;
import io.polylock.internal.lease.UndoQueue;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * The services of one manager. Leases receive only {@link LeaseServices}.
 *
 * @param asyncRequestPool runs requests of asynchronous calls, which have no thread of their own
 * @param asyncReleases releases the locks of asynchronous work on the same threads, and does not drop a release when
 *     the manager closes, because the future of the work would never complete
 * @param answerWithin the time limit of a request
 */
public record EngineContext(
        LockBackend backend,
        LockClock clock,
        LockClock.Workers workers,
        EngineSettings engineSettings,
        EventPublisher eventPublisher,
        UndoQueue undoQueue,
        RenewalScheduler renewalScheduler,
        LeaseServices leaseServices,
        Executor subscriptionPool,
        Executor asyncRequestPool,
        FutureCompleter asyncReleases,
        FutureCompleter futureCompleter,
        Duration answerWithin) {

    static EngineContext of(
            LockBackend backend,
            LockClock clock,
            EngineSettings engineSettings,
            Duration answerWithin,
            EventPublisher eventPublisher) {
        LockClock.Workers workers = clock.newWorkers("polylock");
        SharedTimer sharedTimer = new SharedTimer(clock, workers);
        LeaseRenewer leaseRenewer = new LeaseRenewer(backend, clock, engineSettings, answerWithin);
        UndoQueue undoQueue = new UndoQueue(backend, clock, workers, engineSettings, answerWithin, eventPublisher);
        Executor callbackPool = new ReliableExecutor(
                workers.lane("callback", engineSettings.threads().callbacks()), sharedTimer);
        Executor asyncRequestPool = new ReliableExecutor(
                workers.lane("head", engineSettings.threads().asyncRequests()), sharedTimer);
        Executor completionPool = new ReliableExecutor(
                workers.lane("completion", engineSettings.threads().callbacks()), sharedTimer);
        return new EngineContext(
                backend,
                clock,
                workers,
                engineSettings,
                eventPublisher,
                undoQueue,
                new RenewalScheduler(clock, workers, sharedTimer, engineSettings, leaseRenewer),
                new LeaseServices(clock, sharedTimer, callbackPool, eventPublisher, undoQueue, answerWithin),
                workers.lane("subscription", engineSettings.threads().subscriptions()),
                asyncRequestPool,
                new FutureCompleter(asyncRequestPool),
                new FutureCompleter(completionPool),
                answerWithin);
    }

    /**
     * The services for the waits behind permits. They publish no events, and have threads of their own, so that neither their polls
     * nor the stages of the application delay the other.
     */
    EngineContext forInnerWaits() {
        Executor requestPool = new ReliableExecutor(
                workers.lane("permit", engineSettings.threads().asyncRequests()), leaseServices.sharedTimer());
        return new EngineContext(
                backend,
                clock,
                workers,
                engineSettings,
                EventPublisher.NONE,
                undoQueue,
                renewalScheduler,
                leaseServices,
                subscriptionPool,
                requestPool,
                asyncReleases,
                new FutureCompleter(Runnable::run),
                answerWithin);
    }
}
