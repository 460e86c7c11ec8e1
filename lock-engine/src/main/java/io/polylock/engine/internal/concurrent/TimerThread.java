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
 * Runs delayed tasks on a thread that starts on demand. The scheduled executor of the JDK allocates while it waits, so a full heap ends
 * its thread and leaves its tasks behind. Thread-safe; tasks run outside the monitor.
 */
final class TimerThread {

    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Keeps the difference between any two times from overflowing. */
    private static final long LONGEST_DELAY_NANOS = Long.MAX_VALUE / 4;

    private final LockClock clock;
    private final ThreadFactory threads;

    @GuardedBy("this")
    private final TreeSet<DueTask> tasks = new TreeSet<>();

    @GuardedBy("this")
    private Optional<Thread> thread = Optional.empty();

    @GuardedBy("this")
    private long lastSequence;

    @GuardedBy("this")
    private boolean closed;

    TimerThread(LockClock clock, ThreadFactory threads) {
        this.clock = clock;
        this.threads = threads;
    }

    synchronized LockClock.Scheduled after(Duration delay, Runnable action) {
        long nanos = Math.clamp(Checks.saturatedNanos(delay), 0, LONGEST_DELAY_NANOS);
        DueTask task = new DueTask(clock.nanoTime() + nanos, ++lastSequence, action);
        if (!closed) {
            if (thread.isEmpty()) {
                Optional<Thread> started = Optional.of(threads.newThread(FullHeap.repeating(this::serve)));
                started.get().start();
                thread = started;
            }
            tasks.add(task);
            if (tasks.first().sequence() == task.sequence()) {
                LockSupport.unpark(thread.get());
            }
        }
        return () -> cancel(task);
    }

    synchronized void close() {
        closed = true;
        tasks.clear();
        thread.ifPresent(LockSupport::unpark);
    }

    private synchronized void cancel(DueTask task) {
        tasks.remove(task);
    }

    private void serve() {
        long lastUse = clock.nanoTime();
        while (true) {
            long now = clock.nanoTime();
            long pause = IDLE_NANOS - (now - lastUse);
            Optional<DueTask> due = Optional.empty();
            synchronized (this) {
                if (!tasks.isEmpty()) {
                    lastUse = now;
                    pause = Math.min(IDLE_NANOS, tasks.first().dueNanos() - now);
                    due = DueTask.takeFrom(tasks, now);
                } else if (closed || pause <= 0) {
                    thread = Optional.empty();
                    return;
                }
            }
            if (due.isPresent()) {
                due.get().run();
            } else if (!Thread.interrupted()) {
                LockSupport.parkNanos(pause);
            }
        }
    }
}
