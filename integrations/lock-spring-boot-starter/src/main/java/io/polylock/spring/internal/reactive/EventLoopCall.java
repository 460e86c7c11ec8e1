// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.reactive;

import io.polylock.spring.internal.call.AsyncAcquisition;
import io.polylock.spring.internal.call.BlockingCall;
import io.polylock.spring.internal.call.HeldLocks;
import io.polylock.spring.internal.call.LockWait;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.call.ThreadLeases;
import io.polylock.spring.internal.call.Transactions;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import reactor.core.scheduler.Schedulers;

/** Runs a method that returns a future on a worker thread, because its caller is an event loop and must not wait. */
public final class EventLoopCall {

    private final LockedCall call;
    private final Transactions transactions;

    public EventLoopCall(LockedCall call, Transactions transactions) {
        this.call = call;
        this.transactions = transactions;
    }

    public static boolean isNeeded() {
        return Schedulers.isInNonBlockingThread() && !ThreadLeases.holdsLocks();
    }

    public CompletableFuture<?> run() {
        LockWait wait = new LockWait(call, Optional.empty());
        CompletableFuture<Optional<HeldLocks>> acquisition =
                AsyncAcquisition.start(call, wait, call.names(), Stream.empty());
        CompletableFuture<Void> onWorker = new CompletableFuture<>();
        // A copy, because a stage that was cancelled would not run and so not release.
        CompletableFuture<?> result = onWorker.thenCompose(started -> acquisition)
                .thenCompose(locks -> runIfAcquired(locks, wait))
                .copy();
        var _ = acquisition.whenCompleteAsync((locks, failure) -> onWorker.complete(null), new ReactorWorker(call));
        var _ = result.whenComplete((value, failure) -> acquisition.complete(Optional.empty()));
        return result;
    }

    private CompletionStage<?> runIfAcquired(Optional<HeldLocks> locks, LockWait wait) {
        try {
            Object result = locks.isPresent()
                    ? new BlockingCall(call, transactions).runAndRelease(List.of(), locks.get(), wait)
                    : null;
            return result instanceof CompletionStage<?> work ? work : CompletableFuture.completedFuture(null);
        } catch (Throwable e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
