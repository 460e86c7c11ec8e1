// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.spi.LockClock.Scheduled;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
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

    @SuppressWarnings("UnnecessaryLambda") // a marker, which is compared by identity
    private static final Runnable END = () -> {};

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
        // Allocated first, because a full heap must not interrupt the start of a sender that is queued.

        Runnable startLater = FullHeap.repeating(() -> threads.after(Duration.ZERO, this::startFurther));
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
            startLater.run();
        } else if (!tryStartFirst()) {
            hasFirst.set(false);
            if (waiting.remove(sender)) {
                throw new RejectedExecutionException("the backend is closed, or the JVM cannot start a thread");
            }
        }
    }

    private boolean tryStartFirst() {
        try {
            return threads.tryExecute(JOB, FullHeap.repeating(this::serveAsFirst));
        } catch (OutOfMemoryError _) {
            return false;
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
            threads.tryExecute(JOB, FullHeap.repeating(() -> serve(KEEP_FURTHER_ALIVE)));
        }
    }

    private void serveAsFirst() {
        try {
            serve(KEEP_ALIVE);
        } finally {
            hasFirst.set(false);
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void serve(Duration keepAlive) {
        for (Runnable sender = next(keepAlive); sender != END; sender = next(keepAlive)) {
            sender.run();
        }
    }

    /** Allocates nothing once it has taken a sender, because the queue counts that as running. */
    @SuppressWarnings({"CollectionUndefinedEquality", "ReferenceEquality"}) // compares futures and END by identity
    private Runnable next(Duration keepAlive) {
        CompletableFuture<Runnable> sender = new CompletableFuture<>();
        Runnable wait = FullHeap.repeating(() -> {
            // the timer keeps its thread while it has a task
            Optional<Scheduled> keepsTimer = threads.after(keepAlive, () -> {});
            threads.await(sender, keepAlive);
            keepsTimer.ifPresent(Scheduled::cancel);
        });
        synchronized (this) {
            Runnable first = Objects.requireNonNullElse(waiting.poll(), END);
            if (closed || first != END) {
                return first;
            }
            idle.add(sender);
        }
        wait.run();
        synchronized (this) {
            return idle.remove(sender) ? END : sender.join();
        }
    }
}
