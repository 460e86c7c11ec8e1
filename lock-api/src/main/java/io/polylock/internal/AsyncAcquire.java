// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.internal.concurrent.CallerLoader;
import io.polylock.internal.event.EventPublisher;
import io.polylock.internal.lease.LeaseHandle;
import io.polylock.internal.queue.AcquireSteps;
import io.polylock.internal.queue.Waiter;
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
final class AsyncAcquire {

    private final EngineContext engineContext;
    private final LockClock clock;
    private final LockClock.Workers workers;
    private final AsyncLane lane;
    private final Executor futureCompleter;
    private final ManagerLifecycle managerLifecycle;
    private final StartPhase startPhase;
    private final EventPublisher eventPublisher;
    private final Waiter waiter;
    private final Function<Waiter, AcquireSteps> newSteps;
    private final AcquireSteps steps;
    private final CompletableFuture<Lease> future;
    private final ManagerLifecycle.RunningCall runningCall = new ManagerLifecycle.RunningCall(this::failClosed);
    private final CompletableFuture<Void> pauseOver = new CompletableFuture<>();
    private final Optional<LockBackendException> earlierFailure;
    private final AtomicBoolean ended = new AtomicBoolean();

    /** The wait and the current run. A closing manager waits for both, because a request in flight may be granted. */
    private final AtomicInteger activities = new AtomicInteger(1);

    private final AtomicInteger wakeUps = new AtomicInteger();
    private volatile LockClock.Scheduled nextRun = () -> {};
    private volatile LockClock.Scheduled timeout = () -> {};

    AsyncAcquire(
            EngineContext engineContext,
            ManagerLifecycle managerLifecycle,
            StartPhase startPhase,
            Function<Runnable, Waiter> newWaiter,
            Function<Waiter, AcquireSteps> newSteps) {
        this(
                engineContext,
                managerLifecycle,
                startPhase,
                newWaiter,
                newSteps,
                new CompletableFuture<>(),
                new CallerLoader().on(engineContext.futureCompleter()),
                Optional.empty());
    }

    private AsyncAcquire(
            EngineContext engineContext,
            ManagerLifecycle managerLifecycle,
            StartPhase startPhase,
            Function<Runnable, Waiter> newWaiter,
            Function<Waiter, AcquireSteps> newSteps,
            CompletableFuture<Lease> future,
            Executor futureCompleter,
            Optional<LockBackendException> earlierFailure) {
        this.earlierFailure = earlierFailure;
        this.engineContext = engineContext;
        this.startPhase = startPhase;
        this.newSteps = newSteps;
        this.future = future;
        this.clock = engineContext.clock();
        this.workers = engineContext.workers();
        this.lane = engineContext.asyncLane();
        this.futureCompleter = futureCompleter;
        this.managerLifecycle = managerLifecycle;
        this.eventPublisher = engineContext.eventPublisher();
        this.waiter = newWaiter.apply(this::wakeUp);
        this.steps = newSteps.apply(waiter);
    }

    /** The future of the application. Stages that are added before {@link #start} run on a thread of the manager. */
    CompletableFuture<Lease> future() {
        return future;
    }

    Waiter waiter() {
        return waiter;
    }

    /** Starts the call, once. */
    void start() {
        try {
            managerLifecycle.callStarted(runningCall);
        } catch (IllegalStateException managerClosed) {
            future.completeExceptionally(managerClosed);
            return;
        }
        startPhase.callStarted();
        steps.join();
        timeout = workers.after(Duration.ofNanos(waiter.remainingNanos(clock.nanoTime())), this::timeOut);
        CompletableFuture<Lease> unused = future.whenComplete((lease, failure) -> {
            end();
            startPhase.callEnded();
        });
        wakeUp();
        cancelTimersIfEnded();
    }

    private void wakeUp() {
        if (wakeUps.getAndIncrement() == 0) {
            queueRun();
        }
    }

    private void queueRun() {
        steps.nextSlot().ifPresentOrElse(slot -> lane.limiter().execute(slot, this::startRun), () -> lane.threads()
                .execute(() -> {
                    var unused = startRun();
                }));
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
            Optional<LeaseHandle> lease = steps.runUntilPause();
            Optional<CompletableFuture<?>> answer = steps.pendingAnswer();
            if (answer.isPresent()) {
                var unused = answer.get()
                        .whenComplete((value, failure) -> lane.threads().execute(() -> run(paused)));
                return;
            }
            if (lease.isPresent()) {
                succeed(lease.get());
            } else if (steps.pauseTime().isZero()) {
                wakeUp();
            } else {
                nextRun = workers.after(steps.pauseTime(), this::wakeUp);
                cancelTimersIfEnded();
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
            managerLifecycle.callEnded(runningCall);
        }
    }

    private void succeed(LeaseHandle lease) {
        if (!end()) {
            releaseUnused(lease);
            return;
        }
        futureCompleter.execute(() -> {
            if (!future.complete(lease)) {
                releaseUnused(lease);
            }
        });
    }

    private static void releaseUnused(LeaseHandle lease) {
        CompletableFuture<?> unused = lease.startReleaseOfUnused();
    }

    private void fail(Throwable last) {
        Throwable failure =
                last instanceof LockBackendException known ? StartPhase.failureOfCall(earlierFailure, known) : last;
        if (failure instanceof LockBackendException known && startPhase.repeats(known)) {
            repeatLater(known);
        } else if (end()) {
            eventPublisher.callEnded(
                    waiter.name(), failure, waiter.timeOfCall(clock.nanoTime()).toNanos());
            futureCompleter.execute(() -> future.completeExceptionally(failure));
        }
    }

    /** Passes the future to a new call. This one counts as running until then, so that a closing manager ends the pause. */
    private void repeatLater(LockBackendException failure) {
        activities.incrementAndGet();
        if (!end()) {
            activityEnded();
            return;
        }
        CompletableFuture<?> unused = pauseOver.whenComplete((value, closed) -> {
            if (closed != null) {
                futureCompleter.execute(() -> future.completeExceptionally(closed));
            } else if (!future.isDone()) {
                Function<Runnable, Waiter> newWaiter =
                        wakeUp -> waiter.repeated(clock.nanoTime(), engineContext.answerWithin(), wakeUp);
                new AsyncAcquire(
                                engineContext,
                                managerLifecycle,
                                startPhase,
                                newWaiter,
                                newSteps,
                                future,
                                futureCompleter,
                                Optional.of(failure))
                        .start();
            }
            activityEnded();
        });
        workers.after(StartPhase.PAUSE, () -> pauseOver.complete(null));
    }

    private void failClosed() {
        IllegalStateException closed = ManagerLifecycle.closedException();
        fail(closed);
        pauseOver.completeExceptionally(closed);
    }

    private void timeOut() {
        if (!ended.get()) {
            steps.timeOut().ifPresent(this::fail);
        }
    }

    /** Ends the wait. Returns false if it had ended before. */
    private boolean end() {
        if (!ended.compareAndSet(false, true)) {
            return false;
        }
        cancelTimersIfEnded();
        steps.leave().ifPresent(AsyncAcquire::releaseUnused);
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
