// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.async;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.engine.internal.acquire.AcquireLoop;
import io.polylock.engine.internal.acquire.AcquireSteps;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.acquire.FirstConnection;
import io.polylock.engine.internal.acquire.Progress;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.CallerLoader;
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

/**
 * Waits for a lock without blocking a thread: runs its {@link AcquireSteps} on a thread pool, and a timer in place of
 * each pause. The wait also ends when the application completes the future itself, for example by {@code cancel}.
 * Thread-safe.
 */
public final class AsyncAcquire {

    /**
     * What a call passes on to its repetitions.
     *
     * @param completer completes the future
     * @param events receives the event about a timeout or a failure
     */
    private record Caller(
            CompletableFuture<Lease> future,
            Executor completer,
            EventPublisher events,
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

    private final CompletableFuture<Void> pauseOver = new CompletableFuture<>();
    private final Optional<LockBackendException> earlierFailure;
    private final AtomicBoolean ended = new AtomicBoolean();

    /** The wait and the current run. A closing manager waits for both, because a request in flight may be granted. */
    private final AtomicInteger activities = new AtomicInteger(1);

    private final AtomicInteger wakeUps = new AtomicInteger();
    private volatile LockClock.Scheduled nextRun = () -> {};
    private volatile LockClock.Scheduled timeout = () -> {};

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
        Caller caller =
                new Caller(new CompletableFuture<>(), completer, calls.engine().eventPublisher(), newSteps);
        return new AsyncAcquire(calls, caller, newWaiter, Optional.empty());
    }

    /** A wait for one slot on behalf of other calls. It publishes no events, and completes its future on the thread of its step. */
    public static AsyncAcquire ofSlot(CallContext calls, Function<Runnable, Waiter> newWaiter) {
        Function<Waiter, AcquireSteps> newSteps =
                waiter -> new AcquireLoop(calls, calls.engine().asyncSender(), EventPublisher.NONE, waiter);
        Caller caller = new Caller(new CompletableFuture<>(), Runnable::run, EventPublisher.NONE, newSteps);
        return new AsyncAcquire(calls, caller, newWaiter, Optional.empty());
    }

    /** The future of the application. Stages that are added before {@link #start} run on a thread of the manager. */
    public CompletableFuture<Lease> future() {
        return caller.future;
    }

    public Waiter waiter() {
        return waiter;
    }

    /** Starts a call of the application, once. */
    public void startIfRoom() {
        try {
            calls.lifecycle().requireRoom(waiter.name());
        } catch (LockBackendException full) {
            caller.events.callEnded(waiter.name(), full, 0);
            caller.future.completeExceptionally(full);
            return;
        }
        start();
    }

    /** Starts a part or a repetition of a call, once. */
    public void start() {
        calls.firstConnection().callStarted();
        try {
            calls.lifecycle().callStarted(this, this::failClosed);
        } catch (IllegalStateException managerClosed) {
            caller.future.completeExceptionally(managerClosed);
            return;
        }
        steps.join();
        timeout = context.workers().after(Duration.ofNanos(waiter.remainingNanos(context.nanoTime())), this::timeOut);
        CompletableFuture<Lease> _ = caller.future.whenComplete((lease, failure) -> end());
        wakeUp();
        cancelTimersIfEnded();
    }

    private void wakeUp() {
        if (wakeUps.getAndIncrement() == 0) {
            queueRun();
        }
    }

    private void queueRun() {
        Optional<Slot> slot = steps.nextSlot();
        if (slot.isPresent()) {
            long timeNanos = FullHeap.get(() -> waiter.remainingNanos(context.nanoTime()));
            context.acquireLimiter()
                    .execute(
                            slot.get(),
                            () -> Age.of(waiter.remainingNanos(context.nanoTime()), timeNanos),
                            this::startRun);
        } else {
            context.stepPool().execute(() -> {
                var _ = startRun();
            });
        }
    }

    /** The future completes at the next pause. Until then, the call keeps its place in the limiter. */
    private CompletableFuture<?> startRun() {
        int seen = wakeUps.get();
        nextRun.cancel();
        activities.incrementAndGet();
        CompletableFuture<Void> paused = new CompletableFuture<>();
        if (ended.get()) {
            paused.complete(null);
        } else {
            run(paused);
        }
        return paused.thenRun(() -> {
            activityEnded();
            // A wake-up that arrived during the run may have a cause that the run has missed.
            if (wakeUps.addAndGet(-seen) > 0 && !ended.get()) {
                queueRun();
            }
        });
    }

    private void run(CompletableFuture<Void> paused) {
        try {
            Progress progress = steps.runUntilPause();
            if (progress instanceof Progress.Pending pending) {
                var _ = pending.answer()
                        .whenComplete((value, failure) -> context.stepPool().execute(() -> run(paused)));
                return;
            }
            if (progress instanceof Progress.Done done) {
                succeed(done.lease());
            } else if (progress instanceof Progress.Paused pause
                    && !pause.time().isZero()) {
                nextRun = context.workers().after(pause.time(), this::wakeUp);
                cancelTimersIfEnded();
            } else {
                wakeUp();
            }
        } catch (InterruptedException managerClosed) {
            failClosed();
        } catch (Exception | Error e) {
            fail(e);
        }
        paused.complete(null);
    }

    private void activityEnded() {
        if (activities.decrementAndGet() == 0) {
            calls.lifecycle().callEnded(this);
        }
    }

    private void succeed(LeaseHandle lease) {
        if (!end()) {
            releaseUnused(lease);
            return;
        }
        caller.completer.execute(() -> {
            if (!caller.future.complete(lease)) {
                releaseUnused(lease);
            }
        });
    }

    private static void releaseUnused(LeaseHandle lease) {
        CompletableFuture<?> _ = FullHeap.get(lease::startReleaseOfUnused);
    }

    private void fail(Throwable last) {
        Throwable failure = last instanceof LockBackendException known
                ? FirstConnection.failureOfCall(earlierFailure, known)
                : last;
        if (failure instanceof LockBackendException known
                && calls.firstConnection().repeats(known)) {
            repeatLater(known);
        } else if (end()) {
            FullHeap.repeat(() -> caller.events.callEnded(
                    waiter.name(),
                    failure,
                    waiter.timeOfCall(context.nanoTime()).toNanos()));
            caller.fail(failure);
        }
    }

    /** Passes the future to a new call. This one counts as running until then, so that a closing manager ends the pause. */
    private void repeatLater(LockBackendException failure) {
        activities.incrementAndGet();
        if (!end()) {
            activityEnded();
            return;
        }
        CompletableFuture<?> _ = pauseOver.whenComplete((value, closed) -> {
            if (closed != null) {
                caller.fail(closed);
            } else if (!caller.future.isDone()) {
                Function<Runnable, Waiter> newWaiter =
                        wakeUp -> waiter.repeated(context.nanoTime(), context.answerWithin(), wakeUp);
                new AsyncAcquire(calls, caller, newWaiter, Optional.of(failure)).start();
            }
            activityEnded();
        });
        context.workers().after(FirstConnection.PAUSE, () -> pauseOver.complete(null));
    }

    private void failClosed() {
        IllegalStateException closed = ManagerLifecycle.closedException();
        fail(closed);
        pauseOver.completeExceptionally(closed);
    }

    private void timeOut() {
        if (!ended.get()) {
            long overtimeNanos = waiter.nanosForAnswer(context.nanoTime());
            steps.timeOut().ifPresent(this::fail);
            if (overtimeNanos > 0 && !ended.get()) {
                timeout = context.workers().after(Duration.ofNanos(overtimeNanos), this::timeOut);
                cancelTimersIfEnded();
            }
        }
    }

    /** Ends the wait. Returns false if it had ended before. */
    private boolean end() {
        if (!ended.compareAndSet(false, true)) {
            return false;
        }
        cancelTimersIfEnded();
        FullHeap.get(steps::leave).ifPresent(AsyncAcquire::releaseUnused);
        activityEnded();
        return true;
    }

    private void cancelTimersIfEnded() {
        if (ended.get()) {
            timeout.cancel();
            nextRun.cancel();
        }
    }
}
