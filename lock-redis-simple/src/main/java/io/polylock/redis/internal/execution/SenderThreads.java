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
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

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

    private final AtomicBoolean hasFirst = new AtomicBoolean();

    /** Senders are added inside the monitor, so that no thread becomes idle beside a waiting one. */
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    /** Each idle thread waits for one of these futures. */
    @GuardedBy("this")
    private final Queue<CompletableFuture<Runnable>> idle = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean closed;

    SenderThreads(BackendThreads threads) {
        this.threads = threads;
    }

    /** Starts threads outside the monitor, so that other callers do not wait for that. */
    @Override
    public void execute(Runnable sender) {
        synchronized (this) {
            if (closed) {
                throw new RejectedExecutionException("the connections are closed");
            }
            if (!idle.isEmpty()) {
                idle.remove().complete(sender);
                return;
            }
            waiting.add(sender);
        }
        if (hasFirst.getAndSet(true)) {
            threads.after(Duration.ZERO, this::startFurther);
        } else if (!threads.tryExecute(JOB, this::serveAsFirst)) {
            hasFirst.set(false);
            if (waiting.remove(sender)) {
                throw new RejectedExecutionException("the backend is closed, or the JVM cannot start a thread");
            }
        }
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
        if (!waiting.isEmpty()) {
            threads.tryExecute(JOB, () -> serve(KEEP_FURTHER_ALIVE));
        }
    }

    private void serveAsFirst() {
        try {
            serve(KEEP_ALIVE);
        } finally {
            hasFirst.set(false);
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
            Optional<Runnable> first = Optional.ofNullable(waiting.poll());
            if (closed || first.isPresent()) {
                return first;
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
