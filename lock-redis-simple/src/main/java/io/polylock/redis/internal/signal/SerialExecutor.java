// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.signal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * Runs tasks one after another on a pool, whose thread ends after one idle second. A pool with a limit of one thread would keep it
 * for five. The tasks must not throw. Thread-safe.
 */
final class SerialExecutor implements Executor {

    private final Executor pool;

    /** The first one is running. */
    @GuardedBy("this")
    private final Queue<Runnable> tasks = new ArrayDeque<>();

    SerialExecutor(Executor pool) {
        this.pool = pool;
    }

    @Override
    public synchronized void execute(Runnable task) {
        if (tasks.isEmpty()) {
            pool.execute(() -> runFrom(task));
        }
        tasks.add(task);
    }

    private void runFrom(Runnable first) {
        for (Optional<Runnable> task = Optional.of(first); task.isPresent(); task = next()) {
            task.get().run();
        }
    }

    private synchronized Optional<Runnable> next() {
        tasks.remove();
        return Optional.ofNullable(tasks.peek());
    }
}
