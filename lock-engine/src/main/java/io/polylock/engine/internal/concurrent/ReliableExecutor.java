// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/**
 * Runs tasks that must not be lost on a thread pool: loss actions and completions of futures. If the JVM cannot start a
 * thread, it tries again later. If the pool is closed, the task runs on the calling thread. Thread-safe.
 */
public final class ReliableExecutor implements Executor {

    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    private final Executor pool;
    private final SafeTimer timer;

    public ReliableExecutor(Executor pool, SafeTimer timer) {
        this.pool = pool;
        this.timer = timer;
    }

    /** Creates a pool as {@link LockClock.Workers#lane} does, also after the workers were closed. */
    public static Executor of(LockClock.Workers workers, String name, int threads, SafeTimer timer) {
        return of(() -> workers.lane(name, threads), timer);
    }

    /** Does the same for {@link LockClock.Workers#unlimitedLane}, which starts a thread only if none is idle. */
    public static Executor unlimited(LockClock.Workers workers, String name, SafeTimer timer) {
        return of(() -> workers.unlimitedLane(name), timer);
    }

    private static Executor of(Supplier<Executor> newPool, SafeTimer timer) {
        try {
            return new ReliableExecutor(newPool.get(), timer);
        } catch (RejectedExecutionException closed) {
            return Runnable::run;
        }
    }

    @Override
    public void execute(Runnable task) {
        try {
            pool.execute(task);
        } catch (RejectedExecutionException poolClosed) {
            task.run();
        } catch (RuntimeException | Error noThread) {
            timer.after(RETRY_DELAY, () -> execute(task));
        }
    }
}
