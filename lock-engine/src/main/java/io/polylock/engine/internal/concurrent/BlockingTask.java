// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.Futures;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Work that blocks, and runs on a platform thread for a virtual one. That thread gets the interrupts of the caller. Thread-safe. */
public final class BlockingTask<T> {

    private final Supplier<T> work;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    @GuardedBy("this")
    private Optional<Thread> thread = Optional.empty();

    @GuardedBy("this")
    private boolean isInterrupted = Thread.currentThread().isInterrupted();

    private BlockingTask(Supplier<T> work) {
        this.work = work;
    }

    /**
     * Runs the work, and waits for its value or throws its exception. An interrupt stays set.
     *
     * @param threads is called by a task of {@code callers}
     */
    public static <T> T run(VirtualCallers callers, Executor threads, Supplier<T> work) {
        BlockingTask<T> task = new BlockingTask<>(work);
        CompletableFuture<T> result = callers.start(() -> {
            threads.execute(task::runHere);
            return task.result;
        });
        return Futures.resultOf(callers.awaitEnd(result, task::interrupt));
    }

    private void runHere() {
        Futures.startInto(result, () -> {
            enter();
            try {
                return Futures.of(work);
            } finally {
                leave();
            }
        });
    }

    private synchronized void enter() {
        thread = Optional.of(Thread.currentThread());
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void interrupt() {
        isInterrupted = true;
        thread.ifPresent(Thread::interrupt);
    }

    /** The interrupt must not reach the next task of the thread. */
    private synchronized void leave() {
        thread = Optional.empty();
        if (isInterrupted) {
            var _ = Thread.interrupted();
        }
    }
}
