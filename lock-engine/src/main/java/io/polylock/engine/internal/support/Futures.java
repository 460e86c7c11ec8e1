// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Converts between calls that throw and futures that fail. */
public final class Futures {

    private Futures() {}

    /** Runs work on this thread. The future is complete, and fails with whatever the work has thrown. */
    public static <T> CompletableFuture<T> of(Supplier<T> work) {
        try {
            return CompletableFuture.completedFuture(work.get());
        } catch (Throwable e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Starts work on this thread. The future also fails if the start throws. */
    public static <T> CompletableFuture<T> started(Supplier<? extends CompletionStage<T>> start) {
        CompletableFuture<T> result = new CompletableFuture<>();
        startInto(result, start);
        return result;
    }

    /** Does the same without a further future, for a caller that may get a failure inside a {@link CompletionException}. */
    public static <T> CompletableFuture<T> orFailed(Supplier<CompletableFuture<T>> start) {
        try {
            return start.get();
        } catch (Throwable e) { // Code in another JVM language may also throw checked exceptions.
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Starts work as {@link #started} does, and completes the given future. */
    public static <T> void startInto(CompletableFuture<T> result, Supplier<? extends CompletionStage<T>> start) {
        try {
            CompletionStage<T> stage = start.get();
            if (stage.getClass() == CompletableFuture.class
                    && stage.toCompletableFuture().state() == CompletableFuture.State.SUCCESS) {
                result.complete(
                        stage.toCompletableFuture().resultNow()); // saves a blocking call the allocation of a stage
                return;
            }
            CompletionStage<T> _ = stage.whenComplete((value, failure) -> {
                if (failure == null) {
                    result.complete(value);
                } else {
                    result.completeExceptionally(withoutWrapper(failure));
                }
            });
        } catch (Throwable e) { // Code in another JVM language may also throw checked exceptions.
            result.completeExceptionally(e);
        }
    }

    /** Returns the value of a complete future, or throws the exception of its work. */
    public static <T> T resultOf(CompletableFuture<T> complete) {
        try {
            return complete.join();
        } catch (CompletionException e) {
            Throwable cause = withoutWrapper(e);
            if (cause instanceof Error error) {
                throw error;
            }
            throw cause instanceof RuntimeException unchecked ? unchecked : e;
        }
    }

    /** Does the same for work that an interrupt can end. The exception then replaces the interrupt flag. */
    public static <T> T resultOrInterrupt(CompletableFuture<T> complete) throws InterruptedException {
        if (complete.state() == CompletableFuture.State.FAILED
                && complete.exceptionNow() instanceof InterruptedException interrupt) {
            var _ = Thread.interrupted();
            throw interrupt;
        }
        return resultOf(complete);
    }

    /**
     * Waits for the value of a future, as {@link #awaitAll} does, or throws the exception of its work.
     *
     * @return empty if the time is over
     */
    public static <T> Optional<T> await(CompletableFuture<T> future, LockClock clock, Duration longest) {
        if (!future.isDone()) {
            awaitEnd(future, clock, longest, interrupt -> {});
        }
        return future.isDone() ? Optional.of(resultOf(future)) : Optional.empty();
    }

    /** Returns the exception of the work, which a stage wraps if it depends on the stage that failed. */
    public static Throwable withoutWrapper(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    /** Waits until all futures are complete, or the time is over. An interrupt does not end the wait, and stays set. */
    public static void awaitAll(List<? extends CompletableFuture<?>> futures, LockClock clock, Duration longest) {
        awaitEnd(
                CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new)), clock, longest, interrupt -> {});
    }

    /** The same for one future. The action runs at each interrupt, and can end the wait by completing the future or by throwing. */
    public static void awaitEnd(
            CompletableFuture<?> future,
            LockClock clock,
            Duration longest,
            Consumer<InterruptedException> onInterrupt) {
        LockClock.Pause pause = clock.newPause();
        CompletableFuture<?> _ = future.whenComplete((done, failure) -> pause.wake());
        long start = clock.nanoTime();
        boolean interrupted = false;
        try {
            for (long waited = 0;
                    !future.isDone() && waited < TimeUnit.NANOSECONDS.convert(longest);
                    waited = clock.nanoTime() - start) {
                try {
                    pause.await(longest.minusNanos(waited));
                } catch (InterruptedException e) {
                    interrupted = true;
                    onInterrupt.accept(e);
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
