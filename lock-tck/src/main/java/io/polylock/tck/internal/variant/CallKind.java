// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.variant;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.tck.internal.time.WorkerThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The ways in which a call waits for its lease. The rules about capacity and isolation run for each; see {@link OnEveryKindOfCall}. */
public enum CallKind {
    BLOCKING("blocking calls"),
    ASYNCHRONOUS("asynchronous calls");

    private final String description;

    CallKind(String description) {
        this.description = description;
    }

    /** Starts a call, and returns its result. */
    public CompletableFuture<Lease> acquire(DistributedLock lock, Duration wait, WorkerThreads threads) {
        return switch (this) {
            case BLOCKING -> threads.start(() -> lock.acquire(wait)).result();
            case ASYNCHRONOUS -> lock.acquireAsync(wait);
        };
    }

    @Override
    public String toString() {
        return description;
    }
}
