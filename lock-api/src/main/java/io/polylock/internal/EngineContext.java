// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.internal.common.EngineSettings;
import io.polylock.internal.concurrent.CompletionPool;
import io.polylock.internal.concurrent.FutureCompleter;
import io.polylock.internal.concurrent.ReliableExecutor;
import io.polylock.internal.concurrent.SharedTimer;
import io.polylock.internal.event.EventPublisher;
import io.polylock.internal.lease.AsyncReleases;
import io.polylock.internal.lease.LeaseRenewer;
import io.polylock.internal.lease.LeaseServices;
import io.polylock.internal.lease.RenewalScheduler;
import io.polylock.internal.lease.RequestSender;
import io.polylock.internal.lease.ServerLimiters;
import io.polylock.internal.lease.UndoQueue;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * The services of one manager. Leases receive only {@link LeaseServices}.
 *
 * @param asyncRequestPool runs blocking requests of asynchronous calls, which have no thread of their own
 * @param asyncLane for asynchronous calls of exclusive locks; it does not block if the backend has {@link AsyncRequests}
 * @param blockingLane for asynchronous calls of readers and for permits; it has its own threads, so that these calls delay no release
 * @param finishers do not drop their tasks when the manager closes, because futures would never complete; must be closed then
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
        AsyncLane asyncLane,
        AsyncLane blockingLane,
        Executor futureCompleter,
        List<FutureCompleter> finishers,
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
        Executor sharedLockPool = new ReliableExecutor(
                workers.lane("shared", engineSettings.threads().asyncRequests()), sharedTimer);
        Executor completionPool = new CompletionPool(
                clock, workers, sharedTimer, engineSettings.threads().callbacks());
        FutureCompleter futureCompleter = new FutureCompleter(clock, completionPool);
        FutureCompleter blockingWork = new FutureCompleter(clock, asyncRequestPool);
        RequestSender sender = RequestSender.nonBlockingIfPossible(backend, blockingWork);
        Executor stepPool = sender.blocks()
                ? asyncRequestPool
                : new ReliableExecutor(
                        workers.lane("step", engineSettings.threads().asyncSteps()), sharedTimer);
        FutureCompleter releasePool = new FutureCompleter(clock, stepPool);
        int least = engineSettings.threads().asyncRequests();
        ServerLimiters acquires = new ServerLimiters(
                backend, stepPool, (server, unassigned) -> Math.max(least, (undoQueue.room(server) - unassigned) / 2));
        ServerLimiters releases = new ServerLimiters(
                backend,
                releasePool,
                (server, unassigned) -> Math.max(least, (undoQueue.room(server) - unassigned) / 4));
        LeaseServices leaseServices = new LeaseServices(
                clock,
                sharedTimer,
                callbackPool,
                futureCompleter,
                eventPublisher,
                undoQueue,
                RequestSender.blocking(backend),
                new AsyncReleases(sender, releases, workers, answerWithin),
                answerWithin);
        return new EngineContext(
                backend,
                clock,
                workers,
                engineSettings,
                eventPublisher,
                undoQueue,
                new RenewalScheduler(clock, workers, sharedTimer, engineSettings, leaseRenewer),
                leaseServices,
                workers.lane("subscription", engineSettings.threads().subscriptions()),
                asyncRequestPool,
                new AsyncLane(sender, stepPool, acquires),
                AsyncLane.blocking(backend, sharedLockPool),
                futureCompleter,
                List.of(releasePool, blockingWork, futureCompleter),
                answerWithin);
    }

    /**
     * The services for the waits behind permits. They publish no events, and have threads of their own, so that neither their polls
     * nor the stages of the application delay the other.
     */
    EngineContext forInnerWaits() {
        Executor requestPool = new ReliableExecutor(
                workers.lane("permit", engineSettings.threads().asyncRequests()), leaseServices.sharedTimer());
        AsyncLane lane = AsyncLane.blocking(backend, requestPool);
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
                lane,
                lane,
                Runnable::run,
                finishers,
                answerWithin);
    }
}
