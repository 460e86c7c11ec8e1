// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Deque;
import java.util.LinkedList;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Threads that run code of the application, which may block. Thread-safe.
 *
 * <ol>
 *   <li>A few platform threads run the tasks in their order.
 *   <li>The pool adds spare threads in each interval in which its oldest task has waited for a whole one.
 *   <li>While all of these are busy, the oldest task gets a virtual thread. That takes the task only when it runs, so a platform
 *       thread that is free earlier still can. Only then the next one starts, so that the application's virtual threads keep their turns.
 * </ol>
 */
public final class CompletionPool implements Executor {

    private static final Duration INTERVAL = Duration.ofMillis(100);

    /** What the threads run. */
    public enum Job {
        /** Gets one thread in each interval, because a busy pool that does not block gains nothing from more. */
        STAGES("completion", 16, 1),
        /** Doubles its threads, because one outage ends all leases at the same time. */
        LOSS_ACTIONS("callback", 254, 2);

        private final String threadName;
        private final int mostSpareThreads;
        private final int growth;

        Job(String threadName, int mostSpareThreads, int growth) {
            this.threadName = threadName;
            this.mostSpareThreads = mostSpareThreads;
            this.growth = growth;
        }
    }

    /** The thread that sets {@code isTaken} runs the action. */
    private record Task(Runnable action, long sinceNanos, AtomicBoolean isTaken) {}

    private final Job job;
    private final LockClock clock;
    private final SafeTimer timer;
    private final VirtualCallers callers;
    private final int threads;
    private final Executor pool;
    private final Executor sparePool;
    private final Executor virtualThreads;

    /** Starts the virtual threads, because the JVM keeps them in a table for which other virtual threads may stand in line. */
    private final Executor starter;

    /** May have tasks that are taken, because virtual threads must not enter the monitor. A full heap cannot damage a linked list. */
    @GuardedBy("this")
    @SuppressWarnings("JdkObsolete")
    private final Deque<Task> waiting = new LinkedList<>();

    private final AtomicInteger unfinished = new AtomicInteger();
    private final AtomicInteger spareThreads = new AtomicInteger();
    private final AtomicBoolean isVirtualThreadStarting = new AtomicBoolean();
    private final AtomicBoolean isPrepared = new AtomicBoolean();
    private final AtomicBoolean checkPlanned = new AtomicBoolean();

    public CompletionPool(Job job, LockClock clock, SafeTimer timer, VirtualCallers callers, int threads) {
        LockClock.Workers workers = timer.workers();
        this.job = job;
        this.clock = clock;
        this.timer = timer;
        this.callers = callers;
        this.threads = threads;
        this.pool = ReliableExecutor.of(workers, job.threadName, threads, timer);
        this.sparePool = workers.lane(job.threadName + "-spare", job.mostSpareThreads);
        this.starter = workers.lane(job.threadName + "-starter", 1);
        this.virtualThreads = workers.virtualLane(job.threadName + "-virtual");
    }

    /** Runs an empty task once. A lambda whose first use meets a full heap may fail for as long as the JVM runs. */
    public void prepare() {
        if (!isPrepared.get() && !isPrepared.getAndSet(true)) {
            execute(() -> {});
        }
    }

    @Override
    public void execute(Runnable action) {
        if (callers.mustHandOff()) {
            callers.execute(() -> execute(action));
            return;
        }
        Task task = FullHeap.get(() -> new Task(action, clock.nanoTime(), new AtomicBoolean()));
        boolean mustWait = unfinished.incrementAndGet() > threads;
        Runnable start = FullHeap.repeating(() -> {
            pool.execute(FullHeap.repeating(() -> run(task)));
            if (mustWait) {
                planCheck();
                overflowIfFull();
            }
        });
        FullHeap.repeat(() -> add(task));
        start.run();
    }

    private synchronized void add(Task task) {
        waiting.add(task);
    }

    /** Runs the remaining tasks on new threads, because a caller may wait for them. Must be called after the pools have ended. */
    public void close() {
        for (Optional<Task> next = takeOldest(); next.isPresent(); next = takeOldest()) {
            clock.startThread("polylock-last-completion", next.get().action);
        }
    }

    private void run(Task task) {
        if (!task.isTaken.getAndSet(true)) {
            dropTaken();
            finish(task);
        }
    }

    private void finish(Task task) {
        try {
            task.action.run();
        } finally {
            unfinished.decrementAndGet();
        }
    }

    private synchronized void dropTaken() {
        while (!waiting.isEmpty() && waiting.getFirst().isTaken.get()) {
            waiting.removeFirst();
        }
    }

    private synchronized Optional<Task> oldest() {
        dropTaken();
        return Optional.ofNullable(waiting.peekFirst());
    }

    private Optional<Task> takeOldest() {
        Optional<Task> oldest = oldest();
        while (oldest.isPresent() && oldest.get().isTaken.getAndSet(true)) {
            oldest = oldest();
        }
        return oldest;
    }

    // Spare threads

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
        Optional<Task> oldest = oldest();
        if (oldest.isEmpty()) {
            return;
        }
        planCheck();
        if (clock.nanoTime() - oldest.get().sinceNanos < INTERVAL.toNanos()) {
            return;
        }
        overflowIfFull();
        int present = spareThreads.get();
        int wanted = Math.min(job.mostSpareThreads, present * job.growth + 1);
        for (int i = present; i < wanted; i++) {
            addSpareThread();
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
                Optional<Task> task = takeOldest();
                if (task.isEmpty()) {
                    return;
                }
                finish(task.get());
            }
        } finally {
            spareThreads.decrementAndGet();
        }
    }

    // Virtual threads

    private void overflowIfFull() {
        if (spareThreads.get() >= job.mostSpareThreads && isVirtualThreadStarting.compareAndSet(false, true)) {
            startOrGiveUp(starter, this::startVirtualThread);
        }
    }

    private void startVirtualThread() {
        FullHeap.get(this::oldest)
                .ifPresentOrElse(
                        task -> startOrGiveUp(virtualThreads, () -> runOnVirtualThread(task)),
                        () -> isVirtualThreadStarting.set(false));
    }

    /** The next check tries again. */
    private void startOrGiveUp(Executor executor, Runnable step) {
        if (!BestEffort.isolate(Level.DEBUG, "no virtual thread for stages", () -> executor.execute(step))) {
            isVirtualThreadStarting.set(false);
        }
    }

    private void runOnVirtualThread(Task task) {
        boolean isOwn = !task.isTaken.getAndSet(true);
        isVirtualThreadStarting.set(false);
        BestEffort.isolate(
                Level.DEBUG, "no further virtual thread for stages", () -> callers.execute(this::overflowIfFull));
        if (isOwn) {
            finish(task);
        }
    }
}
