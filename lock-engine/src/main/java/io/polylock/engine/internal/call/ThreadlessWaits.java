// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.async.AsyncAcquire;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.CallLane;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Waits for a virtual thread, on the threads of the manager and without blocking them. Thread-safe. */
final class ThreadlessWaits implements Waits {

    private final CallContext calls;
    private final StepsFactory factory;

    private volatile Optional<AsyncAcquire> current = Optional.empty();
    private volatile boolean isInterrupted;

    ThreadlessWaits(CallContext calls, StepsFactory factory) {
        this.calls = calls;
        this.factory = factory;
    }

    @Override
    public CompletableFuture<LeaseHandle> forLock(
            LockName name, LockOptions options, Duration wait, Waiter.Origin origin) {
        AsyncAcquire acquire = AsyncAcquire.ofVirtualThread(
                calls,
                wakeUp -> factory.newWaiter(name, options, wait, origin, wakeUp),
                waiter -> factory.newSteps(waiter, wait, lane().sender()));
        CompletableFuture<LeaseHandle> result = new CompletableFuture<>();
        var _ = acquire.future().handle((lease, failure) -> {
            if (failure == null) {
                result.complete((LeaseHandle) lease);
            } else if (acquire.future().isCancelled()) {
                // The caller may ask again at once, and should not find the lock taken by this request. But it does not
                // wait for a silent store.
                var _ = forAll(
                                List.of(acquire.finished()),
                                calls.engine().answerWithin().dividedBy(10))
                        .thenRun(() -> result.completeExceptionally(Interrupts.of("while waiting for", name)));
            } else {
                result.completeExceptionally(failure);
            }
            return true;
        });
        current = Optional.of(acquire);
        if (isInterrupted) {
            acquire.future().cancel(false);
        }
        acquire.startForVirtualThread();
        return result;
    }

    @Override
    public CompletableFuture<?> forAll(List<? extends CompletableFuture<?>> futures, Duration longest) {
        CompletableFuture<Void> all = CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
        if (!all.isDone()) {
            LockClock.Scheduled timeout = calls.engine().workers().after(longest, () -> all.complete(null));
            CompletableFuture<Void> _ = all.whenComplete((_, _) -> timeout.cancel());
        }
        return all;
    }

    @Override
    public CallLane lane() {
        return calls.engine().virtualLane();
    }

    @Override
    public boolean isInterrupted() {
        return isInterrupted;
    }

    /** Ends the wait for a lock, because the virtual thread was interrupted. */
    void interrupt() {
        isInterrupted = true;
        current.ifPresent(acquire -> acquire.future().cancel(false));
    }
}
