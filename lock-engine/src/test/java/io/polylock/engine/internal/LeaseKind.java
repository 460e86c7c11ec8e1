// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.DistributedLock;
import io.polylock.LockMode;
import io.polylock.spi.ReadLeases;

/** The kinds of leases. The tests of capacity and isolation run for each. */
public enum LeaseKind {
    EXCLUSIVE,
    READER,
    PERMIT;

    /** More than the misses after which a search probes the other permits. */
    public static final int PERMITS = 8;

    public int mostHolders() {
        return switch (this) {
            case EXCLUSIVE -> 1;
            case READER -> ReadLeases.MAX_READERS;
            case PERMIT -> PERMITS;
        };
    }

    public DistributedLock of(DistributedLock lock) {
        return switch (this) {
            case EXCLUSIVE -> lock;
            case READER -> lock.withMode(LockMode.READ);
            case PERMIT -> lock.withPermits(PERMITS);
        };
    }
}
