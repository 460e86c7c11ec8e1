// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.spi.support.BackendThreads;
import java.util.concurrent.Semaphore;

/**
 * Awaits the repeated requests of a batch on another thread, so that its sender can take the next batch. Applies only to a cluster, where
 * the requests for a migrating slot are repeated while those for other slots succeed. Thread-safe.
 */
final class Repetitions {

    /** Further requests keep their senders, so that a master that refuses everything is not flooded with single requests. */
    private static final int MOST_REQUESTS = 64;

    private final Semaphore room = new Semaphore(MOST_REQUESTS);
    private final RedissonInternals internals;
    private final BackendThreads threads;

    Repetitions(RedissonInternals internals, BackendThreads threads) {
        this.internals = internals;
        this.threads = threads;
    }

    /** If true, even one request starts as a batch, because Redisson would repeat a single command unnoticed. */
    boolean areAwaitedApart() {
        return internals.isCluster();
    }

    /** Returns false if the caller must await the requests itself. */
    boolean tryAwait(int requests, Runnable await) {
        if (!areAwaitedApart() || !room.tryAcquire(requests)) {
            return false;
        }
        boolean started = threads.tryExecute(ScriptQueues.SENDER, () -> {
            try {
                await.run();
            } finally {
                room.release(requests);
            }
        });
        if (!started) {
            room.release(requests);
        }
        return started;
    }
}
