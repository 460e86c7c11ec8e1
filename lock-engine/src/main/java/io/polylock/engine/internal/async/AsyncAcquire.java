// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.async;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.engine.internal.acquire.AcquireLoop;
import io.polylock.engine.internal.acquire.AcquireSteps;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.acquire.FirstConnection;
import io.polylock.engine.internal.acquire.Progress;
import io.polylock.engine.internal.common.CallingThread;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.CallerLoader;
import io.polylock.engine.internal.context.CallLane;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.event.EventPublisher;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.lifecycle.ManagerLifecycle;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.QueueOrder.Age;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Waits for a lock without blocking a thread. It carries out the same {@link AcquireSteps} as a blocking call, in <em>runs</em> on
 * a thread pool. A run lasts until the steps pause or have the lease. Thread-safe.
 *
 * <ol>
 *   <li>{@link #start} joins the queue of the lock, and asks for the first run. A timer watches the deadline of a call that must wait.
 *   <li>{@link #wakeUp} queues a run. The queue of the lock calls it, and so does the timer at the end of a pause.
 *   <li>{@link #run} carries out the steps. While a request is in flight, it gives up its thread and continues after the answer.
 *   <li>{@link #succeed} or {@link #fail} completes the future. {@link #endWait} leaves the queue, also if the application
 *       completes the future itself, for example by {@code cancel}.
 * </ol>
 *
 * <p>If the store has never answered yet, {@link FirstConnection} may demand that a failed call is repeated. {@link #repeatLater}
 * then passes the future to a new instance.
 */
public final class AsyncAcquire {

    /**
     * What a call passes on to its repetitions.
     *
     * @param lane runs its steps
     * @param completer completes the future
     * @param events receives the event about a timeout or a failure
     * @param repeats decides whether a failed call starts again
     */
    private record Caller(
            CompletableFuture<Lease> future,
            CallLane lane,
            Executor completer,
            CallingThread thread,
            EventPublisher events,
            Predicate<LockBackendException> repeats,
            Function<Waiter, AcquireSteps> newSteps) {

        void fail(Throwable failure) {
            FullHeap.repeat(() -> completer.execute(() -> future.completeExceptionally(failure)));
        }
    }

    private final CallContext calls;
    private final EngineContext context;
    private final Caller caller;
    private final Waiter waiter;
    private final AcquireSteps steps;

    /** Completes when a failed call is to be repeated, or fails if the manager closes before. */
    private final CompletableFuture<Void> repetitionDue = new CompletableFuture<>();

    /** The failure of the call that this one repeats. */
    private final Optional<LockBackendException> earlierFailure;

    private final AtomicBoolean hasWaitEnded = new AtomicBoolean();
    private final AtomicBoolean isDeadlineWatched = new AtomicBoolean();

    /**
     * Counts the wait, the current run, the release of an unused lease and a planned repetition. A closing manager waits until all are over, because the store may
     * still grant a request of a run after the wait has ended.
     */
    private final AtomicInteger unfinishedParts = new AtomicInteger(1);

    private final CompletableFuture<Void> finished = new CompletableFuture<>();

    /** Above zero while a run is queued or under way. Further wake-ups only count up, so that runs never overlap. */
    private final AtomicInteger unhandledWakeUps = new AtomicInteger();

    private volatile LockClock.Scheduled pauseTimer = () -> {};
    private volatile LockClock.Scheduled deadlineTimer = () -> {};

    private AsyncAcquire(
            CallContext calls,
            Caller caller,
            Function<Runnable, Waiter> newWaiter,
            Optional<LockBackendException> earlierFailure) {
        this.calls = calls;
        this.context = calls.engine();
        this.caller = caller;
        this.earlierFailure = earlierFailure;
        this.waiter = newWaiter.apply(this::wakeUp);
        this.steps = caller.newSteps.apply(waiter);
    }

    /** A call of the application. */
    public static AsyncAcquire of(
            CallContext calls, Function<Runnable, Waiter> newWaiter, Function<Waiter, AcquireSteps> newSteps) {
        Executor completer = new CallerLoader().on(calls.engine().futureCompleter());
        Caller caller = new Caller(
                new CompletableFuture<>(),
                calls.engine().asyncLane(),
                completer,
                CallingThread.current(),
                calls.engine().eventPublisher(),
                calls.firstConnection()::repeats,
                newSteps);
        return new AsyncAcquire(calls, caller, newWaiter, Optional.empty());
    }

    /** A wait for one slot on behalf of other calls. It publishes no events, and completes its future on the thread of its step. */
    public static AsyncAcquire ofSlot(CallContext calls, Function<Runnable, Waiter> newWaiter) {
        Function<Waiter, AcquireSteps> newSteps =
                waiter -> new AcquireLoop(calls, calls.engine().asyncLane().sender(), EventPublisher.NONE, waiter);
        Caller caller = new Caller(
                new CompletableFuture<>(),
                calls.engine().asyncLane(),
                Runnable::run,
                CallingThread.UNKNOWN,
                EventPublisher.NONE,
                calls.firstConnection()::repeats,
                newSteps);
        return new AsyncAcquire(calls, caller, newWaiter, Optional.empty());
    }

    /** One wait of a virtual thread, which itself repeats a failed call and publishes its event. */
    public static AsyncAcquire ofVirtualThread(
            CallContext calls, Function<Runnable, Waiter> newWaiter, Function<Waiter, AcquireSteps> newSteps) {
        Caller caller = new Caller(
                new CompletableFuture<>(),
                calls.engine().virtualLane(),
                Runnable::run,
                CallingThread.UNKNOWN,
                EventPublisher.NONE,
                _ -> false,
                newSteps);
        return new AsyncAcquire(calls, caller, newWaiter, Optional.empty());
    }

    /** The future of the application. Stages that are added before {@link #start} run on a thread of the manager. */
    public CompletableFuture<Lease> future() {
        return caller.future;
    }

    public Waiter waiter() {
        return waiter;
    }

    /** Completes when the wait has ended, no request of it is in flight, and a lease that came too late is released. */
    public CompletableFuture<Void> finished() {
        return finished;
    }

    /** Starts a call of the application, or fails it if too many calls wait already. Must be called only once. */
    public void startIfRoom() {
        // The application has the future of a virtual thread before the call starts, so its stages need their usual
        // threads.
        Executor refuser = context.virtualCallers().mustHandOff() ? caller.completer : Runnable::run;
        context.virtualCallers().execute(() -> {
            try {
                calls.lifecycle().requireRoom(waiter.name());
                join();
            } catch (RuntimeException | Error refused) {
                caller.events.callEnded(waiter.name(), refused, 0);
                refuser.execute(() -> caller.future.completeExceptionally(refused));
                return;
            }
            wakeUp();
        });
    }

    /** Starts the wait without a check for room, as a part or a repetition of a call that has passed it. Must be called only once. */
    public void start() {
        try {
            join();
        } catch (IllegalStateException managerClosed) {
            caller.future.completeExceptionally(managerClosed);
            return;
        }
        wakeUp();
    }

    /**
     * Does the same for a virtual thread. The first run may block its thread, so it starts only when the caller has the future. It needs no
     * timer if its server has room.
     *
     * @throws IllegalStateException if the manager is closed
     */
    public void startForVirtualThread() {
        join();
        if (unhandledWakeUps.getAndIncrement() == 0) {
            caller.lane.steps().execute(() -> {
                if (!tryRunHere()) {
                    queueRun();
                }
            });
        }
    }

    private boolean tryRunHere() {
        Optional<Slot> slot = steps.nextSlot();
        return slot.isPresent() && caller.lane.acquireLimiter().tryExecuteHere(slot.get(), age(), this::startRun);
    }

    private void join() {
        calls.firstConnection().callStarted();
        calls.lifecycle().callStarted(waiter, this::failClosed);
        var _ = caller.future.handle((_, _) -> {
            if (!hasWaitEnded.get()) {
                context.virtualCallers().execute(this::endWait);
            }
            return true;
        });
        steps.join();
    }

    /** A call that gets the lock in its first run needs no timer, because its request has a timeout. */
    private void watchDeadline() {
        if (isDeadlineWatched.compareAndSet(false, true)) {
            long now = context.nanoTime();
            long ofFirstAttempt = waiter.origin().leastFirstTimeLimit().toNanos() - waiter.waitedNanos(now);
            deadlineTimer = context.workers()
                    .after(Duration.ofNanos(Math.max(waiter.remainingNanos(now), ofFirstAttempt)), this::checkDeadline);
            cancelTimersIfEnded();
        }
    }

    private void wakeUp() {
        if (unhandledWakeUps.getAndIncrement() == 0) {
            queueRun();
        }
    }

    /** If the next run may send a request, it waits for a place in the limiter of its server. Other runs start at once. */
    private void queueRun() {
        try {
            watchDeadline();
        } catch (RuntimeException | Error noTimer) {
            // A call that stayed in the queue without a run would never take a lease that is handed to it.
            fail(noTimer);
            return;
        }
        Optional<Slot> slot = steps.nextSlot();
        if (slot.isPresent()) {
            caller.lane.acquireLimiter().execute(slot.get(), age(), this::startRun);
        } else {
            caller.lane.steps().execute(() -> {
                var _ = startRun();
            });
        }
    }

    private Supplier<Age> age() {
        long remainingAtStart = FullHeap.get(() -> waiter.remainingNanos(context.nanoTime()));
        return () -> Age.of(waiter.remainingNanos(context.nanoTime()), remainingAtStart);
    }

    /** Returns a future that completes at the end of the run. Until then, the call keeps its place in the limiter. */
    private CompletableFuture<?> startRun() {
        int handledWakeUps = unhandledWakeUps.get();
        pauseTimer.cancel();
        unfinishedParts.incrementAndGet();
        CompletableFuture<Void> runEnded = new CompletableFuture<>();
        if (hasWaitEnded.get()) {
            runEnded.complete(null);
        } else {
            run(runEnded);
        }
        return runEnded.thenRun(() -> {
            partFinished();
            // If a wake-up has arrived during the run, the run may have missed its cause. So another run follows.
            if (unhandledWakeUps.addAndGet(-handledWakeUps) > 0 && !hasWaitEnded.get()) {
                queueRun();
            }
        });
    }

    private void run(CompletableFuture<Void> runEnded) {
        try {
            switch (steps.runUntilPause()) {
                case Progress.Pending(var answer) -> {
                    // The steps do not block, so the thread of the answer continues them, which saves a thread switch.
                    var _ = answer.whenComplete(
                            (_, _) -> context.virtualCallers().execute(() -> run(runEnded)));
                    return;
                }
                case Progress.Done(var lease) -> succeed(lease);
                case Progress.Paused(var time) -> wakeUpAfter(time);
            }
        } catch (InterruptedException managerClosed) {
            failClosed();
        } catch (Exception | Error e) {
            fail(e);
        }
        runEnded.complete(null);
    }

    private void wakeUpAfter(Duration pause) {
        watchDeadline();
        if (pause.isZero()) {
            wakeUp();
        } else {
            pauseTimer = context.workers().after(pause, this::wakeUp);
            cancelTimersIfEnded();
        }
    }

    /** Gives the lease to the application. If the call has timed out or was cancelled meanwhile, the lease is released instead. */
    private void succeed(LeaseHandle lease) {
        if (!endWait()) {
            releaseUnused(lease);
            return;
        }
        caller.completer.execute(() -> {
            if (!caller.future.complete(lease.acquiredBy(caller.thread))) {
                releaseUnused(lease);
            }
        });
    }

    private void releaseUnused(LeaseHandle lease) {
        unfinishedParts.incrementAndGet();
        CompletableFuture<?> _ = FullHeap.get(lease::startReleaseOfUnused)
                .whenComplete((_, _) -> context.virtualCallers().execute(this::partFinished));
    }

    private void fail(Throwable last) {
        Throwable failure = last instanceof LockBackendException known
                ? FirstConnection.failureOfCall(earlierFailure, known)
                : last;
        if (failure instanceof LockBackendException known && caller.repeats.test(known)) {
            repeatLater(known);
        } else if (endWait()) {
            FullHeap.repeat(() -> caller.events.callEnded(
                    waiter.name(),
                    failure,
                    waiter.timeOfCall(context.nanoTime()).toNanos()));
            caller.fail(failure);
        }
    }

    /**
     * Ends this wait, and passes the future to a new call after a pause. This call counts as unfinished until then, so that a
     * closing manager finds it and fails the future.
     */
    private void repeatLater(LockBackendException failure) {
        unfinishedParts.incrementAndGet();
        if (!endWait()) {
            partFinished();
            return;
        }
        CompletableFuture<?> _ = repetitionDue.whenComplete((_, closed) -> {
            if (closed != null) {
                caller.fail(closed);
            } else if (!caller.future.isDone()) {
                Function<Runnable, Waiter> newWaiter =
                        wakeUp -> waiter.repeated(context.nanoTime(), context.answerWithin(), wakeUp);
                new AsyncAcquire(calls, caller, newWaiter, Optional.of(failure)).start();
            }
            partFinished();
        });
        context.workers().after(FirstConnection.PAUSE, () -> repetitionDue.complete(null));
    }

    private void failClosed() {
        IllegalStateException closed = ManagerLifecycle.closedException();
        fail(closed);
        repetitionDue.completeExceptionally(closed);
    }

    /** Runs on the timer at the deadline. If a request is still in flight and has overtime, the check is repeated after that. */
    private void checkDeadline() {
        if (!hasWaitEnded.get()) {
            long overtimeNanos = waiter.nanosForAnswer(context.nanoTime());
            steps.timeOut().ifPresent(this::fail);
            if (overtimeNanos > 0 && !hasWaitEnded.get()) {
                deadlineTimer = context.workers().after(Duration.ofNanos(overtimeNanos), this::checkDeadline);
                cancelTimersIfEnded();
            }
        }
    }

    /** Leaves the queue, and releases a lease that was handed over too late. Returns false if the wait had ended before. */
    private boolean endWait() {
        if (!hasWaitEnded.compareAndSet(false, true)) {
            return false;
        }
        cancelTimersIfEnded();
        FullHeap.get(steps::leave).ifPresent(this::releaseUnused);
        partFinished();
        return true;
    }

    private void partFinished() {
        if (unfinishedParts.decrementAndGet() == 0) {
            calls.lifecycle().callEnded(waiter);
            finished.complete(null);
        }
    }

    /** Another thread may end the wait while a timer is being set. So this is also called after each new timer. */
    private void cancelTimersIfEnded() {
        if (hasWaitEnded.get()) {
            deadlineTimer.cancel();
            pauseTimer.cancel();
        }
    }
}
