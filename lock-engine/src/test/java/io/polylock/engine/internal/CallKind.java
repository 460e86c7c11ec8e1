// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.memory.VirtualClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The kinds of calls. The tests of capacity and isolation run for each. */
public enum CallKind {
    BLOCKING,
    ASYNCHRONOUS;

    public CompletableFuture<Lease> acquire(VirtualClock clock, DistributedLock lock, Duration wait) {
        return switch (this) {
            case BLOCKING -> clock.fork(() -> lock.acquire(wait));
            case ASYNCHRONOUS -> lock.acquireAsync(wait);
        };
    }

    /** Acquires a lock and releases it at once. */
    CompletableFuture<Boolean> call(VirtualClock clock, DistributedLock lock, Duration wait) {
        return switch (this) {
            case BLOCKING -> clock.fork(() -> lock.call(wait, _ -> true));
            case ASYNCHRONOUS -> lock.callAsync(wait, _ -> CompletableFuture.completedFuture(true));
        };
    }

    /** A large number of concurrent calls. That of asynchronous ones is above the places of a server. */
    int many() {
        return this == BLOCKING ? 50 : 1_100;
    }
}
