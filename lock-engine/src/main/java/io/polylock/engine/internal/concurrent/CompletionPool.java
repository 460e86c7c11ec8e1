// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Threads that run code of the application, which may block. The pool adds spare threads in each interval in which its oldest task has
 * waited for a whole one. Thread-safe.
 */
public final class CompletionPool implements Executor {

    private static final Duration INTERVAL = Duration.ofMillis(100);

    /** What the threads run. */
    public enum Job {
        /** Gets one thread in each interval, because a busy pool that does not block gains nothing from more. */
        STAGES(
                "completion",
                16,
                1,
                "complete futures are busy, so futures miss their deadlines; run stages and bodies of callAsync that block"),
        /** Doubles its threads, because one outage ends all leases at the same time. */
        LOSS_ACTIONS(
                "callback",
                254,
                2,
                "run loss actions are busy, so holders learn late of a loss; run actions that block");

        private final String threadName;
        private final int mostSpareThreads;
        private final int growth;
        private final String warning;

        Job(String threadName, int mostSpareThreads, int growth, String warning) {
            this.threadName = threadName;
            this.mostSpareThreads = mostSpareThreads;
            this.growth = growth;
            this.warning = warning;
        }
    }

    /** The thread that removes a task from the queue runs it. */
    private static final class Task {

        private final Runnable action;
        private final long sinceNanos;

        /** Without it, the pool would search the whole queue for each task that a spare thread has removed. */
        private volatile boolean isTaken;

        Task(Runnable action, long sinceNanos) {
            this.action = action;
            this.sinceNanos = sinceNanos;
        }
    }

    private final Job job;
    private final LockClock clock;
    private final SafeTimer timer;
    private final int threads;
    private final Executor pool;
    private final Executor sparePool;

    /** Not a lock-free queue, which can run out of memory after it has added or removed a task. */
    private final Queue<Task> waiting = new LinkedBlockingDeque<>();

    private final AtomicInteger unfinished = new AtomicInteger();
    private final AtomicInteger spareThreads = new AtomicInteger();
    private final AtomicBoolean checkPlanned = new AtomicBoolean();
    private final AtomicBoolean warned = new AtomicBoolean();

    public CompletionPool(Job job, LockClock clock, LockClock.Workers workers, SafeTimer timer, int threads) {
        this.job = job;
        this.clock = clock;
        this.timer = timer;
        this.threads = threads;
        this.pool = ReliableExecutor.of(workers, job.threadName, threads, timer);
        this.sparePool = workers.lane(job.threadName + "-spare", job.mostSpareThreads);
    }

    @Override
    public void execute(Runnable action) {
        Task task = new Task(action, clock.nanoTime());
        boolean mustWait = unfinished.incrementAndGet() > threads;
        Runnable start = FullHeap.repeating(() -> {
            pool.execute(FullHeap.repeating(() -> run(task)));
            if (mustWait) {
                planCheck();
            }
        });
        waiting.add(task);
        start.run();
    }

    private void run(Task task) {
        if (!task.isTaken && waiting.remove(task)) {
            finish(task);
        }
    }

    private void finish(Task task) {
        task.isTaken = true;
        try {
            task.action.run();
        } finally {
            unfinished.decrementAndGet();
        }
    }

    private void planCheck() {
        if (!checkPlanned.compareAndSet(false, true)) {
            return;
        }
        if (!BestEffort.isolate(
                Level.DEBUG, "no timer for stages", FullHeap.repeating(() -> timer.after(INTERVAL, this::check)))) {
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
        if (clock.nanoTime() - oldest.sinceNanos < INTERVAL.toNanos()) {
            return;
        }
        if (spareThreads.get() < job.mostSpareThreads) {
            int present = spareThreads.get();
            int wanted = Math.min(job.mostSpareThreads, present * job.growth + 1);
            for (int i = present; i < wanted; i++) {
                addSpareThread();
            }
        } else if (warned.compareAndSet(false, true)) {
            SafeLog.log(
                    Level.WARNING,
                    "all " + (threads + job.mostSpareThreads) + " threads that " + job.warning
                            + " on an executor of the application");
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
