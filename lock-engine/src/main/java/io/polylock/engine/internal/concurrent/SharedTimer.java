// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Runs delayed tasks of all leases of a manager with one timer of the {@link LockClock}. The timer is set again only
 * for a task that is due earlier, and not after a cancellation, so that short leases do not wake up the timer thread.
 * Thread-safe; tasks run outside the monitor.
 */
public final class SharedTimer {

    private final LockClock clock;
    private final LockClock.Workers workers;

    @GuardedBy("this")
    private final TreeSet<DueTask> tasks = new TreeSet<>();

    @GuardedBy("this")
    private long lastSequence;

    @GuardedBy("this")
    private Optional<Alarm> alarm = Optional.empty();

    private record Alarm(long dueNanos, LockClock.Scheduled scheduled) {}

    public SharedTimer(LockClock clock, LockClock.Workers workers) {
        this.clock = clock;
        this.workers = workers;
    }

    /** Works like {@link LockClock.Workers#after}. If it throws, the task is not scheduled. */
    public synchronized LockClock.Scheduled after(Duration delay, Runnable action) {
        DueTask task = new DueTask(clock.nanoTime() + delay.toNanos(), ++lastSequence, action);
        tasks.add(task);
        try {
            setAlarm();
        } catch (RuntimeException | Error noThread) {
            tasks.remove(task);
            throw noThread;
        }
        return () -> cancel(task);
    }

    /** The number of scheduled tasks. For tests. */
    public synchronized int size() {
        return tasks.size();
    }

    private synchronized void cancel(DueTask task) {
        tasks.remove(task);
    }

    /** Sets the alarm for the first task, unless there is one that is not later. */
    private synchronized void setAlarm() {
        if (tasks.isEmpty()) {
            return;
        }
        long due = tasks.first().dueNanos();
        Optional<Alarm> previous = alarm;
        if (previous.isPresent() && previous.get().dueNanos - due <= 0) {
            return;
        }
        alarm = Optional.of(new Alarm(
                due,
                workers.after(Duration.ofNanos(due - clock.nanoTime()), FullHeap.repeating(() -> runDueTasks(due)))));
        previous.ifPresent(replaced -> replaced.scheduled.cancel());
    }

    /** Runs all tasks that are due, also if an alarm comes early, late or twice, and sets the next alarm. */
    private void runDueTasks(long alarmNanos) {
        synchronized (this) {
            alarm = alarm.filter(current -> current.dueNanos != alarmNanos);
        }
        long now = clock.nanoTime();
        for (Optional<DueTask> task = takeDue(now); task.isPresent(); task = takeDue(now)) {
            task.get().run();
        }
        setAlarm();
    }

    private synchronized Optional<DueTask> takeDue(long now) {
        return DueTask.takeFrom(tasks, now);
    }
}
