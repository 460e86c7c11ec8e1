// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.LockClock.Scheduled;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Runs the senders of one queue, so that a request does not wait for the start of a thread. The JVM starts one thread at a time, which
 * takes seconds if processor time is short and the application starts many. Thread-safe.
 *
 * <p>The first thread and that of the timer stay from one renewal to the next. While no thread is idle, the timer starts further ones,
 * and the thread that is free first runs the sender.
 */
final class SenderThreads implements Executor, AutoCloseable {

    /** Longer than the usual time between two renewals. */
    private static final Duration KEEP_ALIVE = Duration.ofMinutes(1);

    private static final Duration KEEP_FURTHER_ALIVE = Duration.ofSeconds(1);
    private static final String JOB = "sender";

    private final BackendThreads threads;

    @GuardedBy("this")
    private final Queue<Runnable> waiting = new ArrayDeque<>();

    /** Each idle thread waits for one of these futures. */
    @GuardedBy("this")
    private final Queue<CompletableFuture<Runnable>> idle = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean hasFirst;

    @GuardedBy("this")
    private boolean closed;

    SenderThreads(BackendThreads threads) {
        this.threads = threads;
    }

    @Override
    public synchronized void execute(Runnable sender) {
        if (closed) {
            throw new RejectedExecutionException("the connections are closed");
        }
        if (!idle.isEmpty()) {
            idle.remove().complete(sender);
            return;
        }
        if (hasFirst) {
            threads.after(Duration.ZERO, this::startFurther);
        } else {
            threads.pool(JOB).execute(this::serveAsFirst);
            hasFirst = true;
        }
        waiting.add(sender);
    }

    /** Accepts no more senders. Those that were accepted still run. */
    @Override
    public synchronized void close() {
        closed = true;
        while (!idle.isEmpty()) {
            idle.remove().complete(() -> {});
        }
    }

    /** If no thread starts, the first one runs the sender when it is free. */
    private void startFurther() {
        synchronized (this) {
            if (waiting.isEmpty()) {
                return;
            }
        }
        threads.tryExecute(JOB, () -> serve(KEEP_FURTHER_ALIVE));
    }

    private void serveAsFirst() {
        try {
            serve(KEEP_ALIVE);
        } finally {
            synchronized (this) {
                hasFirst = false;
            }
        }
    }

    private void serve(Duration keepAlive) {
        for (Optional<Runnable> sender = next(keepAlive); sender.isPresent(); sender = next(keepAlive)) {
            sender.get().run();
        }
    }

    /** Returns empty if the thread must end. */
    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    private Optional<Runnable> next(Duration keepAlive) {
        CompletableFuture<Runnable> sender = new CompletableFuture<>();
        synchronized (this) {
            if (closed || !waiting.isEmpty()) {
                return Optional.ofNullable(waiting.poll());
            }
            idle.add(sender);
        }
        // the timer keeps its thread while it has a task
        Optional<Scheduled> keepsTimer = threads.after(keepAlive, () -> {});
        threads.await(sender, keepAlive);
        keepsTimer.ifPresent(Scheduled::cancel);
        synchronized (this) {
            return idle.remove(sender) ? Optional.empty() : Optional.of(sender.join());
        }
    }
}
