// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import io.polylock.engine.internal.concurrent.SafeTimer;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockClock.Scheduled;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * The threads, the timer and the clock of one backend. The threads are daemons that start on demand, end when idle, and inherit no
 * thread-local and no context class loader from the application. A JVM that cannot start a thread causes a refusal instead of an {@link OutOfMemoryError}. Thread-safe.
 *
 * <p>The methods of a {@link Deadline} read the system clock, as a socket does. Code that uses {@link #deadlineIn} and {@link #remaining}
 * instead can be tested on a {@link io.polylock.memory.VirtualClock}.
 */
public final class BackendThreads implements AutoCloseable {

    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    private final String name;
    private final LockClock clock;
    private final LockClock.Workers workers;
    private final SafeTimer timer;
    private final Map<String, Executor> pools = new ConcurrentHashMap<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /** The tasks and timeouts that have not ended, and one more until {@link #close}. The workers end at zero. */
    private final AtomicInteger users = new AtomicInteger(1);

    /**
     * Starts no thread yet.
     *
     * @param name the first part of the names of the threads, such as {@code polylock-mongodb}
     * @param clock {@link LockClock#system()}, except in tests
     */
    public BackendThreads(String name, LockClock clock) {
        this.name = name;
        this.clock = clock;
        this.workers = clock.newWorkers(name);
        this.timer = new SafeTimer(workers);
    }

    /**
     * Returns a pool that starts a thread whenever none is idle. It throws {@link RejectedExecutionException} after {@link #close}, or if
     * no thread starts.
     *
     * @param job the second part of the names of the threads; all calls with the same job and limit share them
     */
    public Executor pool(String job) {
        return task -> execute(job, () -> workers.unlimitedLane(job), task);
    }

    /** As {@link #pool(String)}, but with at most this many threads. Further tasks wait in their order. */
    public Executor pool(String job, int threads) {
        return task -> execute(job + "/" + threads, () -> workers.lane(job, threads), task);
    }

    /** Runs a task on the {@linkplain #pool(String) pool} of a job. Returns false if it will not run. */
    public boolean tryExecute(String job, Runnable task) {
        try {
            pool(job).execute(task);
            return true;
        } catch (RejectedExecutionException closedOrNoThread) {
            return false;
        }
    }

    /** Runs a cleanup on a new thread, also after {@link #close}. Returns false if no thread starts. */
    public boolean tryCleanUp(String job, Runnable cleanup) {
        try {
            clock.startThread(name + "-" + job, cleanup);
            return true;
        } catch (OutOfMemoryError noThread) {
            return false;
        }
    }

    /**
     * Schedules a task on the timer, which drops it at {@link #close}.
     *
     * @param task must not block. It starts again if it fails because the heap is full
     * @return empty if the task will not run
     */
    public Optional<Scheduled> after(Duration delay, Runnable task) {
        if (isClosed()) {
            return Optional.empty();
        }
        return schedule(delay, () -> {
            if (!isClosed()) {
                task.run();
            }
        });
    }

    /** Schedules a task that may block, and so runs on a pool. While the pool has no thread for it, the timer tries again. */
    public Optional<Scheduled> after(Duration delay, Executor pool, Runnable task) {
        return after(delay, () -> {
            try {
                pool.execute(FullHeap.repeating(task));
            } catch (RejectedExecutionException closedOrNoThread) {
                after(RETRY_DELAY, pool, task);
            }
        });
    }

    /**
     * Schedules the timeout of a request. It wakes no thread if it is cancelled in time. After {@link #close} it still runs, and a
     * task of a pool that has not ended can still schedule one.
     *
     * @param timeout must not block
     * @return empty if it will not run
     */
    public Optional<Scheduled> atDeadline(Deadline deadline, Runnable timeout) {
        if (!enter()) {
            return Optional.empty();
        }
        AtomicBoolean pending = new AtomicBoolean(true);
        Optional<Scheduled> scheduled = schedule(remaining(deadline), () -> {
            if (pending.getAndSet(false)) {
                runAndLeave(timeout);
            }
        });
        if (scheduled.isEmpty()) {
            leave();
        }
        return scheduled.map(task -> () -> {
            if (pending.getAndSet(false)) {
                runAndLeave(task::cancel);
            }
        });
    }

    /**
     * Waits for the value of a future, which must not be null, or throws its unchecked exception. An interrupt does not end the wait, and stays set.
     *
     * @return empty if the time is over
     */
    public <T> Optional<T> await(CompletableFuture<T> future, Duration longest) {
        return Futures.await(future, clock, longest);
    }

    /** Returns the clock. */
    public LockClock clock() {
        return clock;
    }

    /** Returns the end of a period that begins now, on this clock. */
    public Deadline deadlineIn(Duration time) {
        return new Deadline(clock.nanoTime() + time.toNanos());
    }

    /** Returns the remaining time on this clock, which is zero after the deadline. */
    public Duration remaining(Deadline deadline) {
        return Duration.ofNanos(Math.max(0, deadline.nanos() - clock.nanoTime()));
    }

    /** Returns true after {@link #close}. */
    public boolean isClosed() {
        return closed.get();
    }

    /** Refuses new tasks, and neither waits for accepted ones nor interrupts them. The threads end with the last of them. */
    @Override
    public void close() {
        if (!closed.getAndSet(true) && users.decrementAndGet() == 0) {
            workers.close();
        }
    }

    private void execute(String key, Supplier<Executor> newPool, Runnable task) {
        if (isClosed() || !enter()) {
            throw new RejectedExecutionException("the backend is closed");
        }
        try {
            pools.computeIfAbsent(key, _ -> newPool.get()).execute(() -> runAndLeave(task));
        } catch (OutOfMemoryError noThread) {
            leave();
            throw new RejectedExecutionException("the JVM cannot start a thread", noThread);
        }
    }

    private Optional<Scheduled> schedule(Duration delay, Runnable task) {
        while (true) {
            try {
                return Optional.of(timer.after(delay, task));
            } catch (OutOfMemoryError e) {
                if (!FullHeap.pauseAfter(e)) {
                    return Optional.empty();
                }
            }
        }
    }

    private boolean enter() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    private void runAndLeave(Runnable task) {
        try {
            task.run();
        } finally {
            leave();
        }
    }

    /** The workers wait for their threads when they close, and this may be one of them. */
    private void leave() {
        if (users.decrementAndGet() == 0) {
            tryCleanUp("close", workers::close);
        }
    }
}
