// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockException;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.async.AsyncAcquire;
import io.polylock.engine.internal.async.AsyncCall;
import io.polylock.engine.internal.common.CallingThread;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.concurrent.Interruptible;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.event.EventPublisher;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.internal.Checks;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Starts the calls that acquire one lock: checks their arguments, and publishes the failure of a blocking call. Thread-safe. */
public final class Calls {

    private final CallContext calls;
    private final EngineContext context;
    private final StepsFactory factory;
    private final BlockingCalls blockingCalls;

    public Calls(CallContext calls) {
        this.calls = calls;
        this.context = calls.engine();
        this.factory = new StepsFactory(calls);
        this.blockingCalls = new BlockingCalls(calls, factory);
    }

    /** Makes one attempt. Returns empty if other owners hold the lock or all its permits. */
    public Optional<Lease> tryAcquire(LockName name, LockOptions options) throws InterruptedException {
        check(name, options, Duration.ZERO);
        Waiter.Origin origin = Waiter.Origin.ofTry(context.nanoTime());
        List<LeaseHandle> lease =
                publishingFailure(name, EventPublisher.NONE, () -> await(name, options, Duration.ZERO, origin));
        return lease.isEmpty() ? Optional.empty() : Optional.of(lease.getFirst());
    }

    /** Waits for the lock. */
    public LeaseHandle acquire(LockName name, LockOptions options, Duration wait) throws InterruptedException {
        return acquire(name, options, wait, Duration.ZERO);
    }

    /** Waits for the lock. The first request has the full timeout, so that a short wait also gets a free lock. */
    public LeaseHandle acquireWithFullFirstAttempt(LockName name, LockOptions options, Duration wait)
            throws InterruptedException {
        return acquire(name, options, wait, context.answerWithin());
    }

    private LeaseHandle acquire(LockName name, LockOptions options, Duration wait, Duration leastFirstTimeLimit)
            throws InterruptedException {
        check(name, options, wait);
        requireRoom(name);
        Waiter.Origin origin = Waiter.Origin.ofCall(context.nanoTime(), leastFirstTimeLimit, Waiter.Start.IN_TIME);
        return publishingFailure(name, context.eventPublisher(), () -> await(name, options, wait, origin))
                .getFirst();
    }

    private List<LeaseHandle> await(LockName name, LockOptions options, Duration wait, Waiter.Origin origin)
            throws InterruptedException {
        long startNanos = context.nanoTime();
        List<LeaseHandle> leases = blockingCalls.run(
                name,
                wait,
                options.minValidity(),
                (time, waits) ->
                        asList(waits.forLock(name, options, time, origin.after(context.nanoTime() - startNanos))));
        leases.forEach(lease -> lease.acquiredBy(CallingThread.current()));
        return leases;
    }

    /** Passes a failure on as it is, because a stage would wrap it in an exception with a further stack trace. */
    private static CompletableFuture<List<LeaseHandle>> asList(CompletableFuture<LeaseHandle> wait) {
        if (wait.state() == CompletableFuture.State.SUCCESS) {
            return CompletableFuture.completedFuture(List.of(wait.resultNow()));
        }
        CompletableFuture<List<LeaseHandle>> leases = new CompletableFuture<>();
        CompletableFuture<Boolean> _ = wait.handle((lease, failure) -> switch (failure) {
            case null -> leases.complete(List.of(lease));
            case SingleAttempt.Taken _ -> leases.complete(List.of());
            default -> leases.completeExceptionally(failure);
        });
        return leases;
    }

    /**
     * Waits on the calling thread for a candidate in a leader election, which has checked the arguments. The candidate tries again by
     * itself, so the wait is not repeated, and its timeout publishes no event.
     */
    public LeaseHandle acquireOnce(LockName name, LockOptions options, Duration wait, Waiter.Origin origin)
            throws InterruptedException {
        return publishingFailure(
                        name,
                        EventPublisher.NONE,
                        () -> blockingCalls.ownThread().await(name, options, wait, origin))
                .acquiredBy(CallingThread.current());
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
        Waiter.Origin origin = Waiter.Origin.ofCall(context.nanoTime(), Duration.ZERO, Waiter.Start.IN_TIME);
        return AsyncAcquire.of(
                calls,
                wakeUp -> factory.newWaiter(name, options, wait, origin, wakeUp),
                waiter -> factory.newSteps(waiter, wait, context.asyncLane().sender()));
    }

    BlockingCalls blockingCalls() {
        return blockingCalls;
    }

    void requireRoom(LockName name) {
        try {
            calls.lifecycle().requireRoom(name);
        } catch (LockBackendException full) {
            context.virtualCallers().execute(() -> context.eventPublisher().callEnded(name, full, 0));
            throw full;
        }
    }

    void check(LockName name, LockOptions options, Duration wait) {
        Checks.notNegative("a wait", wait);
        options.checkTogether(context.settings());
        context.store().backend().checkCaller(name);
    }

    private <T> T publishingFailure(LockName name, EventPublisher timeouts, Interruptible<T> call)
            throws InterruptedException {
        long startNanos = context.nanoTime();
        try {
            return call.run();
        } catch (LockException e) {
            EventPublisher publisher = e instanceof LockTimeoutException ? timeouts : context.eventPublisher();
            long waitedNanos = context.nanoTime() - startNanos;
            if (publisher.isObserved()) {
                context.virtualCallers().execute(() -> publisher.callEnded(name, e, waitedNanos));
            }
            throw e;
        }
    }
}
