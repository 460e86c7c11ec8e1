// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.concurrent;

import io.polylock.spi.LockClock;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;

/**
 * Completes futures on a thread pool. Futures that are left when the pool ends are completed on new threads,
 * because a caller that waits for one of them would otherwise wait forever. Thread-safe.
 */
public final class FutureCompleter implements Executor {

    private final LockClock clock;
    private final Executor pool;
    private final Set<FutureTask<?>> pending = Collections.synchronizedSet(new LinkedHashSet<>());

    public FutureCompleter(LockClock clock, Executor pool) {
        this.clock = clock;
        this.pool = pool;
    }

    @Override
    public void execute(Runnable completion) {
        // A FutureTask runs once, even if the pool and close() both start it.
        FutureTask<?> task = new FutureTask<>(completion, true);
        pending.add(task);
        pool.execute(() -> {
            pending.remove(task);
            task.run();
        });
    }

    /** Completes the remaining futures. Must be called after the pool has ended. */
    public void close() {
        for (FutureTask<?> task : List.copyOf(pending)) {
            pending.remove(task);
            clock.startThread("polylock-last-completion", task);
        }
    }
}
