// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.engine.internal.acquire.AcquireSteps;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.acquire.Progress;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.context.CallLane;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Waits on the calling thread, which also sends the requests. */
record OwnThreadWaits(CallContext calls, StepsFactory factory) implements Waits {

    @Override
    public CompletableFuture<LeaseHandle> forLock(
            LockName name, LockOptions options, Duration wait, Waiter.Origin origin) {
        try {
            return CompletableFuture.completedFuture(await(name, options, wait, origin));
        } catch (InterruptedException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    LeaseHandle await(LockName name, LockOptions options, Duration wait, Waiter.Origin origin)
            throws InterruptedException {
        LockClock.Pause pause = calls.engine().clock().newPause();
        Waiter waiter = factory.newWaiter(name, options, wait, origin, pause::wake);
        AcquireSteps steps = factory.newSteps(waiter, wait, calls.engine().blockingSender());
        calls.lifecycle().callStarted(waiter, pause::wake);
        try {
            return run(steps, pause);
        } finally {
            calls.lifecycle().callEnded(waiter);
        }
    }

    private static LeaseHandle run(AcquireSteps steps, LockClock.Pause pause) throws InterruptedException {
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

    @Override
    public CompletableFuture<?> forAll(List<? extends CompletableFuture<?>> futures, Duration longest) {
        Futures.awaitAll(futures, calls.engine().clock(), longest);
        return CompletableFuture.completedFuture(true);
    }

    @Override
    public CallLane lane() {
        return calls.engine().asyncLane();
    }

    @Override
    public boolean isInterrupted() {
        return Thread.currentThread().isInterrupted();
    }
}
