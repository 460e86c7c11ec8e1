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
 * @param callbackPool runs the loss actions of the application
 * @param futureCompleter completes the futures of the application
 * @param finisher has the tasks that a closing manager must not drop, because futures would never complete
 * @param pings are apart from the other blocking requests, because their timeout may be much shorter
 * @param blockingSender sends requests on the calling thread
 * @param asyncLane runs asynchronous calls; its sender never blocks
 * @param virtualLane runs the calls for which virtual threads wait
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
        Executor subscriptionPool,
        CompletionPool callbackPool,
        CompletionPool futureCompleter,
        FutureCompleter finisher,
        VirtualCallers virtualCallers,
        BlockingRequests blockingRequests,
        BlockingRequests pings,
        RequestSender blockingSender,
        CallLane asyncLane,
        CallLane virtualLane) {

    public static EngineContext of(LockBackend backend, ManagerOptions options, EngineSettings settings) {
        LockClock clock = options.clock();
        EventPublisher events = EventPublisher.of(options.listeners(), clock);
        Store store = new Store(backend);
        EngineSettings.Threads threads = settings.threads();
        LockClock.Workers workers = clock.newWorkers("polylock");
        SafeTimer timer = new SafeTimer(workers);
        FutureCompleter finisher = new FutureCompleter(clock);
        Executor stepPool = ReliableExecutor.of(workers, "step", threads.asyncSteps(), timer);
        VirtualCallers callers = new VirtualCallers(clock, timer);
        WarningLog warnings =
                new WarningLog("the store", clock, workers, ReliableExecutor.of(workers, "warning", 1, timer));

        // A blocking backend has a thread for each place of the acquire requests, the releases and the undos.
        int requestThreads = 2 * threads.asyncRequests() + 1;
        Supplier<Executor> requestPool =
                () -> finisher.on(ReliableExecutor.of(workers, "request", requestThreads, timer));
        RequestSender sender = RequestSender.nonBlocking(
                store, new ServerLimiters(store, (_, _) -> requestThreads, requestThreads, requestPool));
        UndoQueue undos = new UndoQueue(
                sender, stepPool, clock, workers, settings.undo(), options.answerWithin(), events, warnings);
        CallLane asyncLane = CallLane.of(
                stepPool,
                finisher.on(stepPool),
                sender,
                server -> settings.undo().budget() - undos.count(server),
                threads.asyncRequests());

        int callerThreads = 2 * threads.virtualRequests();
        Executor callerPool = finisher.on(ReliableExecutor.unlimited(workers, "caller-request", timer));
        Supplier<ServerLimiters> callerRequests =
                () -> new ServerLimiters(store, (_, _) -> callerThreads, callerThreads, () -> callerPool);
        RequestSender callerSender =
                RequestSender.nonBlocking(store, callerRequests.get()).forCallsOf(callers);
        CallLane virtualLane = CallLane.of(
                callers::add,
                callers::add,
                callerSender,
                server -> settings.undo().capacity() / 2 - undos.count(server),
                threads.virtualRequests());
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
                workers.lane("subscription", threads.subscriptions()),
                new CompletionPool(CompletionPool.Job.LOSS_ACTIONS, clock, timer, callers, threads.callbacks()),
                new CompletionPool(CompletionPool.Job.STAGES, clock, timer, callers, threads.callbacks()),
                finisher,
                callers,
                new BlockingRequests(callers, callerRequests.get(), clock, options.answerWithin()),
                new BlockingRequests(callers, callerRequests.get(), clock, options.answerWithin()),
                RequestSender.blocking(store),
                asyncLane,
                virtualLane);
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
