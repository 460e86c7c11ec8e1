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
import io.polylock.internal.lease.Store;
import io.polylock.internal.lease.UndoQueue;
import io.polylock.internal.support.WarningLog;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * The services of one manager. Leases receive only {@link LeaseServices}.
 *
 * @param finisher has the tasks that a closing manager must not drop, because futures would never complete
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
        AsyncLane asyncLane,
        Executor futureCompleter,
        FutureCompleter finisher,
        Duration answerWithin) {

    static EngineContext of(
            LockBackend backend,
            LockClock clock,
            EngineSettings engineSettings,
            Duration answerWithin,
            EventPublisher eventPublisher) {
        Store store = new Store(backend);
        EngineSettings.Threads threads = engineSettings.threads();
        LockClock.Workers workers = clock.newWorkers("polylock");
        SharedTimer sharedTimer = new SharedTimer(clock, workers);
        FutureCompleter finisher = new FutureCompleter(clock);
        Executor stepPool = ReliableExecutor.of(workers, "step", threads.asyncSteps(), sharedTimer);
        Executor futureCompleter = finisher.on(new CompletionPool(clock, workers, sharedTimer, threads.callbacks()));
        // A blocking backend has a thread for each place of the acquire requests, the releases and the undos.
        int least = threads.asyncRequests();
        int requestThreads = 2 * least + 1;
        ServerLimiters requestPools = new ServerLimiters(
                store,
                (server, unassigned) -> requestThreads,
                requestThreads,
                () -> finisher.on(ReliableExecutor.of(workers, "request", requestThreads, sharedTimer)));
        RequestSender sender = new RequestSender(store, Optional.of(requestPools));
        Executor callbackPool = ReliableExecutor.of(workers, "callback", threads.callbacks(), sharedTimer);
        WarningLog warnings = new WarningLog("the store", clock, workers, callbackPool);
        UndoQueue undoQueue =
                new UndoQueue(sender, stepPool, clock, workers, engineSettings, answerWithin, eventPublisher, warnings);
        // The undos must have room for all requests in flight if the connection breaks.
        ServerLimiters acquires = new ServerLimiters(
                store,
                (server, unassigned) -> Math.max(least, (undoQueue.room(server) - unassigned) / 2),
                least,
                () -> stepPool);
        ServerLimiters releases = new ServerLimiters(
                store,
                (server, unassigned) -> Math.max(least, (undoQueue.room(server) - unassigned) / 4),
                least,
                () -> finisher.on(stepPool));
        LeaseServices leaseServices = new LeaseServices(
                clock,
                sharedTimer,
                callbackPool,
                futureCompleter,
                eventPublisher,
                warnings,
                undoQueue,
                new RequestSender(store, Optional.empty()),
                new AsyncReleases(sender, releases, workers, answerWithin),
                answerWithin);
        LeaseRenewer leaseRenewer = new LeaseRenewer(store, clock, engineSettings, answerWithin);
        return new EngineContext(
                backend,
                clock,
                workers,
                engineSettings,
                eventPublisher,
                undoQueue,
                new RenewalScheduler(clock, workers, sharedTimer, engineSettings, leaseRenewer, warnings),
                leaseServices,
                workers.lane("subscription", threads.subscriptions()),
                new AsyncLane(sender, stepPool, acquires),
                futureCompleter,
                finisher,
                answerWithin);
    }

    /** The services for the waits behind permits, which publish no events and run no stages of the application. */
    EngineContext forInnerWaits() {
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
                asyncLane,
                Runnable::run,
                finisher,
                answerWithin);
    }
}
