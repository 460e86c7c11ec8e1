// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.async;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.engine.internal.concurrent.CallerLoader;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.support.Futures;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Runs a body that returns a stage when a lock is acquired, and releases the lock when the stage has completed. The
 * result completes after the release, unless that cannot start in time. If the application completes the result itself, the wait ends. Only
 * {@code cancel} also cancels the stage, because a cancelled stage frees the lock although its work may run on. Thread-safe.
 */
public final class AsyncCall<T> {

    private final Function<? super Lease, ? extends CompletionStage<T>> body;
    private final Executor futureCompleter;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    public AsyncCall(EngineContext context, Function<? super Lease, ? extends CompletionStage<T>> body) {
        this.body = Objects.requireNonNull(body, "body");
        this.futureCompleter = new CallerLoader().on(context.futureCompleter());
    }

    /** Returns the result. The acquisition must start after this method, so that the body runs on the thread that completes it. */
    public CompletableFuture<T> startAfter(CompletableFuture<Lease> acquisition) {
        var _ = result.whenComplete((_, _) -> acquisition.cancel(true));
        CompletableFuture<Lease> _ = acquisition.whenComplete((lease, failure) -> {
            if (failure == null) {
                run((LeaseHandle) lease);
            } else {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }

    private void run(LeaseHandle lease) {
        if (result.isDone() || !lease.isHeld()) {
            // The application has ended the call, other stages have used the threads of the manager for too long, or
            // the machine slept.
            var _ = lease.startReleaseOfUnused();
            result.completeExceptionally(lease.loss());
            return;
        }
        CompletionStage<T> stage = startBody(lease);
        cancelWithResult(stage);
        CompletionStage<T> _ = stage.whenComplete((value, failure) -> {
            var _ = lease.startRelease().thenRun(() -> end(lease, value, Optional.ofNullable(failure)));
        });
    }

    private CompletionStage<T> startBody(Lease lease) {
        try {
            return Objects.requireNonNull(body.apply(lease), "the body returned null instead of a stage");
        } catch (Throwable e) { // A body in another JVM language may also throw checked exceptions.
            return CompletableFuture.failedFuture(e);
        }
    }

    private void cancelWithResult(CompletionStage<?> stage) {
        CompletableFuture<T> _ = result.whenComplete((_, _) -> {
            try {
                if (result.isCancelled()) {
                    stage.toCompletableFuture().cancel(true);
                }
            } catch (UnsupportedOperationException notCancellable) {
                // The lock is released when the stage completes by itself.
            }
        });
    }

    private void end(LeaseHandle lease, T value, Optional<Throwable> failure) {
        Optional<Throwable> cause = failure.map(Futures::withoutWrapper);
        try {
            lease.throwIfLost();
        } catch (LeaseLostException lost) {
            cause.ifPresent(thrown -> thrown.addSuppressed(lost));
            cause = cause.or(() -> Optional.of(lost));
        }
        complete(value, cause);
    }

    private void complete(T value, Optional<Throwable> failure) {
        futureCompleter.execute(
                () -> failure.ifPresentOrElse(result::completeExceptionally, () -> result.complete(value)));
    }
}
