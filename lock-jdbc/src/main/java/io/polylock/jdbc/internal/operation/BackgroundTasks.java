// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.internal.support.Futures;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;

/** Runs the tasks of a backend for which no request waits, two at a time. Thread-safe. */
public final class BackgroundTasks {

    private static final int THREADS = 2;
    private static final Duration CLOSE_TIME_LIMIT = Duration.ofMillis(500);

    private final BackendThreads threads;
    private final Set<CompletableFuture<Boolean>> accepted = ConcurrentHashMap.newKeySet();

    BackgroundTasks(BackendThreads threads) {
        this.threads = threads;
    }

    /** Returns false if the task will not run. A failure is only logged. */
    public boolean start(Runnable task) {
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        accepted.add(end);
        try {
            threads.pool("background", THREADS).execute(() -> run(task, end));
            return true;
        } catch (RejectedExecutionException e) {
            accepted.remove(end);
            SafeLog.log(Level.DEBUG, "a background task did not run", e);
            return false;
        }
    }

    /** Waits for a short time, because a task may notify a waiting client of a release. */
    void awaitAccepted() {
        Futures.awaitAll(List.copyOf(accepted), threads.clock(), CLOSE_TIME_LIMIT);
    }

    private void run(Runnable task, CompletableFuture<Boolean> end) {
        try {
            if (!threads.isClosed()) {
                task.run();
            }
        } catch (RuntimeException e) {
            SafeLog.log(Level.DEBUG, "a background task failed", e);
        } finally {
            accepted.remove(end);
            end.complete(true);
        }
    }
}
