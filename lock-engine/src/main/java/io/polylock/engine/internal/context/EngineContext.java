// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.context;

import io.polylock.ManagerOptions;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.Overtime;
import io.polylock.engine.internal.concurrent.CompletionPool;
import io.polylock.engine.internal.concurrent.FutureCompleter;
import io.polylock.engine.internal.concurrent.ReliableExecutor;
import io.polylock.engine.internal.concurrent.SafeTimer;
import io.polylock.engine.internal.concurrent.VirtualCallers;
import io.polylock.engine.internal.event.EventPublisher;
import io.polylock.engine.internal.request.BlockingRequests;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.request.ServerLimiters;
import io.polylock.engine.internal.request.Store;
import io.polylock.engine.internal.support.WarningLog;
import io.polylock.engine.internal.undo.UndoQueue;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The services that all calls and leases of one manager share.
 *
 * @param answerWithin the timeout of a request
 * @param stepPool runs the steps of asynchronous calls, which never block
 * @param callbackPool runs the loss actions of the application
 * @param futureCompleter completes the futures of the application
 * @param finisher has the tasks that a closing manager must not drop, because futures would never complete
 * @param blockingSender sends requests on the calling thread
 * @param asyncSender never blocks
 * @param callerSender sends the requests of the calls for which virtual threads wait
 * @param acquireLimiter starts the steps of asynchronous calls that send a request
 * @param releaseLimiter starts asynchronous releases, which thus never wait behind acquire requests
 */
public record EngineContext(
        Store store,
        LockClock clock,
        LockClock.Workers workers,
        SafeTimer timer,
        EngineSettings settings,
        Duration answerWithin,
        EventPublisher eventPublisher,
        WarningLog warnings,
        UndoQueue undoQueue,
        Executor stepPool,
        Executor subscriptionPool,
        Executor callbackPool,
        CompletionPool futureCompleter,
        FutureCompleter finisher,
        VirtualCallers virtualCallers,
        BlockingRequests blockingRequests,
        RequestSender blockingSender,
        RequestSender asyncSender,
        RequestSender callerSender,
        ServerLimiters acquireLimiter,
        ServerLimiters releaseLimiter) {

    public static EngineContext of(LockBackend backend, ManagerOptions options, EngineSettings settings) {
        LockClock clock = options.clock();
        EventPublisher events = EventPublisher.of(options.listeners(), clock);
        Store store = new Store(backend);
        EngineSettings.Threads threads = settings.threads();
        LockClock.Workers workers = clock.newWorkers("polylock");
        SafeTimer timer = new SafeTimer(workers);
        FutureCompleter finisher = new FutureCompleter(clock);
        Executor stepPool = ReliableExecutor.of(workers, "step", threads.asyncSteps(), timer);
        VirtualCallers callers = new VirtualCallers(clock, workers.unlimitedLane("caller"));
        WarningLog warnings =
                new WarningLog("the store", clock, workers, ReliableExecutor.of(workers, "warning", 1, timer));
        // A blocking backend has a thread for each place of the acquire requests, the releases and the undos.
        int least = threads.asyncRequests();
        int requestThreads = 2 * least + 1;
        Supplier<Executor> requestPool =
                () -> finisher.on(ReliableExecutor.of(workers, "request", requestThreads, timer));
        RequestSender sender = RequestSender.nonBlocking(
                store, new ServerLimiters(store, (_, _) -> requestThreads, requestThreads, requestPool));
        Supplier<Executor> callerRequestPool =
                () -> finisher.on(ReliableExecutor.of(workers, "caller-request", BlockingRequests.THREADS, timer));
        UndoQueue undos = new UndoQueue(
                sender, stepPool, clock, workers, settings.undo(), options.answerWithin(), events, warnings);

        // The undos must have room for all requests in flight if the connection breaks.
        ServerLimiters.Limit releases = (server, unassigned) -> Math.max(least, (undos.room(server) - unassigned) / 4);
        ServerLimiters releaseLimiter = new ServerLimiters(store, releases, least, () -> finisher.on(stepPool));
        // Waiting releases take places from new requests, or a busy store would grant more locks than it releases.
        // A quarter of the places stays, so that a burst of releases does not fail the calls for other locks.
        ServerLimiters.Limit acquires = (server, unassigned) -> {
            int places = (undos.room(server) - unassigned) / 2;
            return Math.max(least, Math.max(places / 4, places - releaseLimiter.waitingLocks(server)));
        };
        return new EngineContext(
                store,
                clock,
                workers,
                timer,
                settings,
                options.answerWithin(),
                events,
                warnings,
                undos,
                stepPool,
                workers.lane("subscription", threads.subscriptions()),
                new CompletionPool(CompletionPool.Job.LOSS_ACTIONS, clock, timer, callers, threads.callbacks()),
                new CompletionPool(CompletionPool.Job.STAGES, clock, timer, callers, threads.callbacks()),
                finisher,
                callers,
                new BlockingRequests(store, callers, callerRequestPool, clock, options.answerWithin()),
                RequestSender.blocking(store),
                sender,
                sender.forCallsOf(callers),
                new ServerLimiters(store, acquires, least, () -> stepPool),
                releaseLimiter);
    }

    public long nanoTime() {
        return clock.nanoTime();
    }

    /** The timeout of a request that must end within this time. */
    public Duration timeLimit(long remainingNanos) {
        return remainingNanos < answerWithin.toNanos() ? Duration.ofNanos(Math.max(1, remainingNanos)) : answerWithin;
    }

    public Overtime overtime() {
        return Overtime.of(answerWithin);
    }

    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return store.backend().feature(type);
    }
}
