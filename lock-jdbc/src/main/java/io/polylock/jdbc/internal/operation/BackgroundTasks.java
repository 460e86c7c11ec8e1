// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Runs the tasks of a backend for which no request waits, two at a time. Thread-safe. */
public final class BackgroundTasks {

    private static final int THREADS = 2;
    private static final long CLOSE_MILLIS = 500;

    private final BackendThreads threads;

    /** Each task has a permit until it ends. */
    private final Semaphore permits = new Semaphore(Integer.MAX_VALUE);

    BackgroundTasks(BackendThreads threads) {
        this.threads = threads;
    }

    /** Returns false if the task will not run. A failure is only logged. */
    public boolean start(Runnable task) {
        if (!permits.tryAcquire()) {
            return false;
        }
        try {
            threads.pool("background", THREADS).execute(() -> run(task));
            return true;
        } catch (RejectedExecutionException e) {
            permits.release();
            SafeLog.log(Level.DEBUG, "a background task did not run", e);
            return false;
        }
    }

    /** Waits for a short time, because a task may notify a waiting client of a release. */
    void finish() {
        BestEffort.quietly(() -> {
            if (!permits.tryAcquire(Integer.MAX_VALUE, CLOSE_MILLIS, TimeUnit.MILLISECONDS)) {
                SafeLog.log(Level.DEBUG, "background tasks did not end before the backend was closed");
            }
        });
    }

    private void run(Runnable task) {
        try {
            if (!threads.isClosed()) {
                BestEffort.run("a background task failed", task::run);
            }
        } finally {
            permits.release();
        }
    }
}
