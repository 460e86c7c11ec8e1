// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import io.polylock.internal.Checks;
import io.polylock.internal.DurationText;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashSet;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * The time, the scheduled events and the tracked threads of a {@link VirtualClock}. Time stands still while a tracked
 * thread runs, so that all consequences of an event happen at the time of the event. Thread-safe: one lock guards all
 * fields.
 */
final class VirtualTime {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    /** The real time that threads have to pause or end. */
    private static final Duration REAL_TIME_LIMIT = Duration.ofSeconds(30);

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition runningChanged = lock.newCondition();
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::dueNanos).thenComparingLong(Event::sequence));
    private final ThreadLocal<Boolean> isTracked = ThreadLocal.withInitial(() -> false);
    private final Set<Thread> paused = new HashSet<>();
    private long now;
    private long wallClockLeadMicros;
    private long lastSequence;

    /**
     * The number of tracked tasks that run. A task counts from the moment when it has a thread, and not during a pause.
     */
    private int running;

    private record Event(long dueNanos, long sequence, Runnable task) {}

    ReentrantLock lock() {
        return lock;
    }

    long nanoTime() {
        return locked(() -> now);
    }

    long epochMicros() {
        return locked(() -> ChronoUnit.MICROS.between(Instant.EPOCH, START) + now / 1_000 + wallClockLeadMicros);
    }

    void moveWallClock(Duration offset) {
        locked(() -> wallClockLeadMicros += offset.toNanos() / 1_000);
    }

    boolean isCallerTracked() {
        return isTracked.get();
    }

    /**
     * Runs the events that are due, one after another, until a future is done or the time is over. Returns whether it
     * is done.
     */
    boolean advanceUntil(CompletableFuture<?> done, Duration longest) {
        long end = locked(() -> now + Math.min(Checks.saturatedNanos(longest), Long.MAX_VALUE - now));
        while (true) {
            Event next;
            lock.lock();
            try {
                awaitNoneRunning();
                if (done.isDone()) {
                    return true;
                }
                if (events.isEmpty() || events.element().dueNanos > end) {
                    now = Math.max(now, end);
                    return false;
                }
                next = events.remove();
                now = Math.max(now, next.dueNanos);
            } finally {
                lock.unlock();
            }
            next.task.run();
        }
    }

    private void awaitNoneRunning() {
        long remaining = REAL_TIME_LIMIT.toNanos();
        while (countRunning() > 0) {
            try {
                remaining = runningChanged.awaitNanos(remaining);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while " + running + " threads were running", e);
            }
            if (remaining <= 0) {
                throw new IllegalStateException(running + " threads did not pause or end within "
                        + DurationText.exact(REAL_TIME_LIMIT) + " of real time");
            }
        }
    }

    /**
     * Waits until no thread but the caller runs, for one second of real time at most. A longer wait would be useless,
     * because time stands still and a paused thread cannot finish its task.
     */
    void awaitOthersPaused() {
        int caller = isCallerTracked() ? 1 : 0;
        lock.lock();
        try {
            long remaining = TimeUnit.SECONDS.toNanos(1);
            // It waits in steps, so that a stall of the whole JVM uses up only one of them.
            long step = remaining / 20;
            while (running > caller && remaining > 0) {
                remaining -= step - Math.max(0, runningChanged.awaitNanos(step));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            lock.unlock();
        }
    }

    LockClock.Scheduled schedule(Duration delay, Runnable task) {
        return locked(() -> {
            long nanos = Math.clamp(Checks.saturatedNanos(delay), 0, Long.MAX_VALUE - now);
            Event event = new Event(now + nanos, ++lastSequence, task);
            events.add(event);
            return () -> locked(() -> events.remove(event));
        });
    }

    /** Runs a task on a tracked thread. */
    void execute(Executor executor, Runnable task) {
        addRunning(1);
        try {
            executor.execute(() -> {
                isTracked.set(true);
                try {
                    task.run();
                } finally {
                    isTracked.remove();
                    addRunning(-1);
                }
            });
        } catch (RuntimeException rejected) {
            addRunning(-1);
            throw rejected;
        }
    }

    /** Reports tasks of {@link #execute} that will never start. */
    void tasksDropped(int tasks) {
        addRunning(-tasks);
    }

    private void addRunning(int change) {
        runLocked(() -> {
            running += change;
            runningChanged.signalAll();
        });
    }

    /** Marks the calling thread as paused. The caller must hold the lock. */
    void pauseCaller() {
        if (isCallerTracked() && paused.add(Thread.currentThread())) {
            addRunning(-1);
        }
    }

    /** Marks a thread as running, before it gets a processor. The caller must hold the lock. */
    void resume(Thread thread) {
        if (paused.remove(thread)) {
            running++;
        }
    }

    /**
     * Returns the number of running threads, including those that were interrupted during a pause. Such a thread has its interrupt
     * flag, or has cleared it for a moment because it waits for the lock.
     */
    private int countRunning() {
        if (running == 0) {
            paused.stream()
                    .filter(thread -> thread.isInterrupted() || lock.hasQueuedThread(thread))
                    .toList()
                    .forEach(this::resume);
        }
        return running;
    }

    void interrupt(Thread thread) {
        runLocked(() -> {
            resume(thread);
            thread.interrupt();
        });
    }

    void runLocked(Runnable action) {
        locked(() -> {
            action.run();
            return true;
        });
    }

    private <T> T locked(Supplier<T> action) {
        lock.lock();
        try {
            return action.get();
        } finally {
            lock.unlock();
        }
    }
}
