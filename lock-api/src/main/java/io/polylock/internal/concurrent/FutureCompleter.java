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
 * Completes futures on thread pools. Futures that are left when the pools end are completed on new threads,
 * because a caller that waits for one of them would otherwise wait forever. Thread-safe.
 */
public final class FutureCompleter {

    private final LockClock clock;
    private final Set<FutureTask<?>> pending = Collections.synchronizedSet(new LinkedHashSet<>());

    public FutureCompleter(LockClock clock) {
        this.clock = clock;
    }

    public Executor on(Executor pool) {
        return completion -> execute(completion, pool);
    }

    private void execute(Runnable completion, Executor pool) {
        // A FutureTask runs once, even if the pool and close() both start it.
        FutureTask<?> task = new FutureTask<>(completion, true);
        pending.add(task);
        pool.execute(() -> {
            pending.remove(task);
            task.run();
        });
    }

    /** Completes the remaining futures. Must be called after the pools have ended. */
    public void close() {
        for (FutureTask<?> task : List.copyOf(pending)) {
            pending.remove(task);
            clock.startThread("polylock-last-completion", task);
        }
    }
}
