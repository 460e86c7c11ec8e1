// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockException;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.acquire.AcquireLoop;
import io.polylock.engine.internal.acquire.AcquireSteps;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.acquire.FirstConnection;
import io.polylock.engine.internal.acquire.Progress;
import io.polylock.engine.internal.async.AsyncAcquire;
import io.polylock.engine.internal.async.AsyncCall;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.Interruptible;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.event.EventPublisher;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.permit.PermitQueues;
import io.polylock.engine.internal.permit.SlotSearch;
import io.polylock.engine.internal.queue.Recipient;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.internal.Checks;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** Starts the calls that acquire one lock: checks their arguments, selects their steps, and runs those of a blocking call. Thread-safe. */
public final class Calls {

    private final CallContext calls;
    private final EngineContext context;
    private final PermitQueues permitQueues;

    public Calls(CallContext calls) {
        this.calls = calls;
        this.context = calls.engine();
        this.permitQueues = new PermitQueues(calls);
    }

    /** Makes one attempt. Returns empty if other owners hold the lock or all its permits. */
    public Optional<Lease> tryAcquire(LockName name, LockOptions options) throws InterruptedException {
        check(name, options, Duration.ZERO);
        Recipient recipient = Recipient.startedAt(context.nanoTime());
        LongSupplier timeLimit = context.answerWithin()::toNanos;
        FirstConnection.Call<Optional<Lease>> attempt = _ -> {
            SlotSearch search = new SlotSearch(calls, context.blockingSender(), name, options, recipient, timeLimit);
            return SingleAttempt.lease(name, search.run()).map(Lease.class::cast);
        };
        // Closing the manager need not end this call, because each of its requests has a timeout.
        return call(
                name,
                () -> {},
                context.eventPublisher(),
                () -> calls.firstConnection().run(Duration.ZERO, attempt));
    }

    /** Waits for the lock on the calling thread. */
    public LeaseHandle acquire(LockName name, LockOptions options, Duration wait) throws InterruptedException {
        return acquire(name, options, wait, Duration.ZERO);
    }

    /** Waits on the calling thread. The first request has the full timeout, so that a short wait also gets a free lock. */
    public LeaseHandle acquireWithFullFirstAttempt(LockName name, LockOptions options, Duration wait)
            throws InterruptedException {
        return acquire(name, options, wait, context.answerWithin());
    }

    private LeaseHandle acquire(LockName name, LockOptions options, Duration wait, Duration leastFirstTimeLimit)
            throws InterruptedException {
        check(name, options, wait);
        requireRoom(name);
        LockClock.Pause pause = context.clock().newPause();
        long startNanos = context.nanoTime();
        Waiter.Origin origin = Waiter.Origin.ofCall(startNanos, leastFirstTimeLimit, Waiter.Start.IN_TIME);
        FirstConnection.Call<LeaseHandle> attempt =
                time -> await(name, options, time, origin.after(context.nanoTime() - startNanos), pause);
        return call(
                name,
                pause::wake,
                context.eventPublisher(),
                () -> calls.firstConnection().run(wait, attempt));
    }

    /**
     * Waits on the calling thread for a candidate in a leader election, which has checked the arguments. The candidate tries again by
     * itself, so the wait is not repeated, and its timeout publishes no event.
     */
    public LeaseHandle acquireOnce(LockName name, LockOptions options, Duration wait, Waiter.Origin origin)
            throws InterruptedException {
        LockClock.Pause pause = context.clock().newPause();
        return call(name, pause::wake, EventPublisher.NONE, () -> await(name, options, wait, origin, pause));
    }

    /** Waits for the lock without blocking a thread. */
    public CompletableFuture<Lease> acquireAsync(LockName name, LockOptions options, Duration wait) {
        AsyncAcquire acquire = newAsyncAcquire(name, options, wait);
        acquire.startIfRoom();
        return acquire.future();
    }

    /** Runs a body when the lock is acquired, and releases the lock when its stage has completed. */
    public <T> CompletableFuture<T> callAsync(
            LockName name,
            LockOptions options,
            Duration wait,
            Function<? super Lease, ? extends CompletionStage<T>> body) {
        AsyncAcquire acquire = newAsyncAcquire(name, options, wait);
        CompletableFuture<T> result = new AsyncCall<>(context, body).startAfter(acquire.future());
        acquire.startIfRoom();
        return result;
    }

    private AsyncAcquire newAsyncAcquire(LockName name, LockOptions options, Duration wait) {
        check(name, options, wait);
        return AsyncAcquire.of(
                calls,
                wakeUp -> new Waiter(slot(name, options), options, context.nanoTime(), timeOf(wait), wakeUp),
                waiter -> newSteps(waiter, wait, context.asyncSender()));
    }

    void requireRoom(LockName name) {
        try {
            calls.lifecycle().requireRoom(name);
        } catch (LockBackendException full) {
            context.eventPublisher().callEnded(name, full, 0);
            throw full;
        }
    }

    void check(LockName name, LockOptions options, Duration wait) {
        Checks.notNegative("a wait", wait);
        options.checkTogether(context.settings());
        context.store().backend().checkCaller(name);
    }

    /** Runs a blocking call, for which a closing manager waits, and publishes its failure. */
    private <T> T call(LockName name, Runnable onClose, EventPublisher timeouts, Interruptible<T> work)
            throws InterruptedException {
        Object runningCall = new Object();
        calls.lifecycle().callStarted(runningCall, onClose);
        long startNanos = context.nanoTime();
        try {
            return work.run();
        } catch (LockException e) {
            EventPublisher publisher = e instanceof LockTimeoutException ? timeouts : context.eventPublisher();
            publisher.callEnded(name, e, context.nanoTime() - startNanos);
            throw e;
        } finally {
            calls.lifecycle().callEnded(runningCall);
        }
    }

    /** Runs the steps of a waiter on the calling thread. */
    LeaseHandle await(LockName name, LockOptions options, Duration wait, Waiter.Origin origin, LockClock.Pause pause)
            throws InterruptedException {
        Waiter waiter = new Waiter(slot(name, options), options, context.nanoTime(), timeOf(wait), pause::wake, origin);
        AcquireSteps steps = newSteps(waiter, wait, context.blockingSender());
        try {
            steps.join();
            Progress progress = steps.runUntilPause();
            while (progress instanceof Progress.Paused paused) {
                pause.await(paused.time());
                progress = steps.runUntilPause();
            }
            return ((Progress.Done) progress).lease(); // A blocking sender leaves no request pending.
        } finally {
            steps.leave().ifPresent(LeaseHandle::releaseUnused);
        }
    }

    private static Slot slot(LockName name, LockOptions options) {
        return Slot.first(name).withMode(options.mode());
    }

    /** A call with a wait of zero makes one attempt, which may take the timeout of a request. */
    private Duration timeOf(Duration wait) {
        return wait.isZero() ? context.answerWithin() : wait;
    }

    private AcquireSteps newSteps(Waiter waiter, Duration wait, RequestSender sender) {
        if (wait.isZero()) {
            return new SingleAttempt(calls, sender, waiter);
        }
        return waiter.options().hasPermits()
                ? permitQueues.newCall(waiter, sender)
                : new AcquireLoop(calls, sender, context.eventPublisher(), waiter);
    }
}
