// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.signal;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.spi.LockClock.Scheduled;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;

/**
 * The channel, the listener and the threads of a backend's subscriber. Its tasks may block, and run one after another. Their
 * exceptions are logged. New tasks are ignored after the backend was closed. Thread-safe.
 *
 * @param channel the name of a channel that no other backend uses
 */
public record SignalContext(
        BackendThreads threads, String channel, Timeouts timeouts, SignalSubscriber.Listener listener) {

    /**
     * The times after which a connection is checked or closed.
     *
     * @param idle the time without traffic after which a connection is checked
     * @param answer the time in which the server must answer a SUBSCRIBE
     * @param unused an unused channel of a cluster is ended after this time, or at most twice this time
     */
    public record Timeouts(Duration idle, Duration answer, Duration unused) {
        public static final Timeouts DEFAULT =
                new Timeouts(Duration.ofSeconds(45), Duration.ofSeconds(2), Duration.ofSeconds(10));
    }

    /**
     * Reads from a connection on a thread of its own.
     *
     * @throws RejectedExecutionException if no thread starts
     */
    public void startReader(Runnable reader) {
        threads.pool("signals").execute(reader);
    }

    /** Runs a task as soon as possible, also if the backend is closed in the meantime. */
    public void execute(Runnable task) {
        Runnable logged = logging(task);
        try {
            tasks().execute(logged);
        } catch (RejectedExecutionException closedOrNoThread) {
            threads.after(Duration.ZERO, tasks(), logged);
        }
    }

    /**
     * Runs a task later. It can be cancelled until it starts, also while it waits for an earlier task.
     *
     * @throws RejectedExecutionException if the timer has no thread
     */
    public Scheduled after(Duration delay, Runnable task) {
        FutureTask<?> cancellable = new FutureTask<>(logging(task), true);
        Optional<Scheduled> timer = threads.after(delay, tasks(), cancellable);
        if (timer.isEmpty() && !threads.isClosed()) {
            throw new RejectedExecutionException("the JVM cannot start a thread");
        }
        return () -> {
            cancellable.cancel(false);
            timer.ifPresent(Scheduled::cancel);
        };
    }

    public long nanoTime() {
        return threads.clock().nanoTime();
    }

    /** Tasks that meet the closed backend fail as a matter of course, so the level is DEBUG. */
    private static Runnable logging(Runnable task) {
        return () -> BestEffort.isolate(Level.DEBUG, "a task for release signals failed", task);
    }

    private Executor tasks() {
        return threads.pool("signal-tasks", 1);
    }
}
