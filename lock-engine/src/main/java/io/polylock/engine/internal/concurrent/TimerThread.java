// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.internal.Checks;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs delayed tasks on a thread that starts on demand. The scheduled executor of the JDK allocates while it waits, so a full heap
 * ends its thread and leaves its tasks behind. Thread-safe; tasks run outside the monitor.
 *
 * <p>Most tasks are cancelled before they are due. So the thread is woken only for a task that is due before its planned wake-up,
 * and never by a cancellation. It sorts only the tasks that are left when it wakes up.
 */
final class TimerThread {

    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Keeps the difference between any two times from overflowing. */
    private static final long LONGEST_DELAY_NANOS = Long.MAX_VALUE / 4;

    private final LockClock clock;
    private final ThreadFactory threads;

    @GuardedBy("this")
    private final TreeSet<DueTask> tasks = new TreeSet<>();

    /** The ring of this task has those that were added since the last wake-up. */
    @GuardedBy("this")
    private final DueTask unsorted = new DueTask(0, 0, () -> {});

    @GuardedBy("this")
    private Optional<Thread> thread = Optional.empty();

    @GuardedBy("this")
    private long lastSequence;

    /** The time at which the thread will look at its tasks again. */
    @GuardedBy("this")
    private long plannedWakeUpNanos;

    /** The last time at which a task was added or waiting. The thread ends {@link #IDLE_NANOS} later. */
    @GuardedBy("this")
    private long lastUseNanos;

    @GuardedBy("this")
    private boolean closed;

    TimerThread(LockClock clock, ThreadFactory threads) {
        this.clock = clock;
        this.threads = threads;
    }

    synchronized LockClock.Scheduled after(Duration delay, Runnable action) {
        long nanos = Math.clamp(Checks.saturatedNanos(delay), 0, LONGEST_DELAY_NANOS);
        lastUseNanos = clock.nanoTime();
        DueTask task = new DueTask(lastUseNanos + nanos, ++lastSequence, action);
        if (!closed) {
            if (thread.isEmpty()) {
                Optional<Thread> started = Optional.of(threads.newThread(FullHeap.repeating(this::serve)));
                started.get().start();
                thread = started;
            }
            task.joinRingOf(unsorted);
            if (task.dueNanos - plannedWakeUpNanos < 0) {
                plannedWakeUpNanos = task.dueNanos;
                LockSupport.unpark(thread.get());
            }
        }
        return () -> cancel(task);
    }

    synchronized void close() {
        closed = true;
        unsorted.leaveRing();
        tasks.clear();
        thread.ifPresent(LockSupport::unpark);
    }

    private synchronized void cancel(DueTask task) {
        if (!task.leaveRing()) {
            tasks.remove(task);
        }
    }

    private void serve() {
        while (true) {
            long pause;
            Optional<DueTask> due;
            synchronized (this) {
                unsorted.moveOthersTo(tasks);
                long now = clock.nanoTime();
                if (tasks.isEmpty()) {
                    pause = IDLE_NANOS - (now - lastUseNanos);
                    if (closed || pause <= 0) {
                        thread = Optional.empty();
                        return;
                    }
                } else {
                    lastUseNanos = now;
                    pause = Math.min(IDLE_NANOS, tasks.first().dueNanos - now);
                }
                plannedWakeUpNanos = now + pause;
                due = DueTask.takeFrom(tasks, now);
            }
            if (due.isPresent()) {
                SafeTimer.runSafely(due.get().action);
            } else if (!Thread.interrupted()) {
                LockSupport.parkNanos(pause);
            }
        }
    }
}
