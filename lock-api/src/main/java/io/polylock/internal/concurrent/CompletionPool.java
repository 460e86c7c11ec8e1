// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.concurrent;

import io.polylock.internal.support.BestEffort;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads that complete futures, and so run stages of the application. A stage may block, also to wait for another future. So
 * the pool adds a spare thread in each interval in which its oldest task has waited for a whole one. Thread-safe.
 */
public final class CompletionPool implements Executor {

    private static final Duration INTERVAL = Duration.ofMillis(100);
    private static final int MOST_SPARE_THREADS = 16;

    /** The thread that removes a task from the queue runs it. */
    private record Task(Runnable action, long sinceNanos) {}

    private final LockClock clock;
    private final SharedTimer sharedTimer;
    private final int threads;
    private final Executor pool;
    private final Executor sparePool;
    private final Queue<Task> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicInteger unfinished = new AtomicInteger();
    private final AtomicInteger spareThreads = new AtomicInteger();
    private final AtomicBoolean checkPlanned = new AtomicBoolean();
    private final AtomicBoolean warned = new AtomicBoolean();

    public CompletionPool(LockClock clock, LockClock.Workers workers, SharedTimer sharedTimer, int threads) {
        this.clock = clock;
        this.sharedTimer = sharedTimer;
        this.threads = threads;
        this.pool = ReliableExecutor.of(workers, "completion", threads, sharedTimer);
        this.sparePool = workers.lane("completion-spare", MOST_SPARE_THREADS);
    }

    @Override
    public void execute(Runnable action) {
        Task task = new Task(action, clock.nanoTime());
        boolean mustWait = unfinished.incrementAndGet() > threads;
        waiting.add(task);
        pool.execute(() -> run(task));
        if (mustWait) {
            planCheck();
        }
    }

    private void run(Task task) {
        if (waiting.remove(task)) {
            finish(task);
        }
    }

    private void finish(Task task) {
        try {
            task.action().run();
        } finally {
            unfinished.decrementAndGet();
        }
    }

    private void planCheck() {
        if (!checkPlanned.compareAndSet(false, true)) {
            return;
        }
        if (!BestEffort.isolate(Level.DEBUG, "no timer for stages", () -> sharedTimer.after(INTERVAL, this::check))) {
            checkPlanned.set(false);
        }
    }

    private void check() {
        checkPlanned.set(false);
        Task oldest = waiting.peek();
        if (oldest == null) {
            return;
        }
        planCheck();
        if (clock.nanoTime() - oldest.sinceNanos() < INTERVAL.toNanos()) {
            return;
        }
        if (spareThreads.get() < MOST_SPARE_THREADS) {
            addSpareThread();
        } else if (warned.compareAndSet(false, true)) {
            SafeLog.log(
                    Level.WARNING,
                    "all " + (threads + MOST_SPARE_THREADS)
                            + " threads that complete futures are busy, so futures "
                            + "miss their deadlines; run stages and bodies of callAsync that block on an executor of the application");
        }
    }

    private void addSpareThread() {
        spareThreads.incrementAndGet();
        if (!BestEffort.isolate(Level.DEBUG, "no spare thread for stages", () -> sparePool.execute(this::runWaiting))) {
            spareThreads.decrementAndGet();
        }
    }

    /** Ends at an interrupt, which must not reach the stages of another future. */
    private void runWaiting() {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                Task task = waiting.poll();
                if (task == null) {
                    return;
                }
                finish(task);
            }
        } finally {
            spareThreads.decrementAndGet();
        }
    }
}
