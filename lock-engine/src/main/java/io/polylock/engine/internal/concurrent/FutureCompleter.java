// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import io.polylock.engine.internal.support.FullHeap;
import io.polylock.spi.LockClock;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Completes futures on thread pools. Futures that are left when the pools end are completed on new threads,
 * because a caller that waits for one of them would otherwise wait forever. Thread-safe.
 */
public final class FutureCompleter {

    private final LockClock clock;
    private final Set<Runnable> pending = Collections.synchronizedSet(new LinkedHashSet<>());

    public FutureCompleter(LockClock clock) {
        this.clock = clock;
    }

    public Executor on(Executor pool) {
        return completion -> FullHeap.repeat(() -> execute(completion, pool));
    }

    private void execute(Runnable completion, Executor pool) {
        // The pool or close() runs it, whichever removes it.
        pending.add(completion);
        pool.execute(() -> {
            if (pending.remove(completion)) {
                completion.run();
            }
        });
    }

    /** Completes the remaining futures. Must be called after the pools have ended. */
    public void close() {
        for (Runnable completion : List.copyOf(pending)) {
            if (pending.remove(completion)) {
                clock.startThread("polylock-last-completion", completion);
            }
        }
    }
}
