// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.variant;

import io.polylock.DistributedLock;
import io.polylock.LockMode;
import io.polylock.spi.ReadLeases;

/** The kinds of leases. The rules about capacity and isolation run for each; see {@link OnEveryKindOfLease}. */
public enum LeaseKind {
    EXCLUSIVE("exclusive leases", LockMode.WRITE, 1),
    READER("readers", LockMode.READ, 1),
    PERMIT("permits", LockMode.WRITE, 3);

    private final String description;
    private final LockMode mode;
    private final int permits;

    LeaseKind(String description, LockMode mode, int permits) {
        this.description = description;
        this.mode = mode;
        this.permits = permits;
    }

    /** The mode of the requests for such a lease. */
    public LockMode mode() {
        return mode;
    }

    /** The number of such leases that can hold one lock together. */
    public int mostHolders() {
        return mode == LockMode.READ ? ReadLeases.MAX_READERS : permits;
    }

    /** Returns a lock that gives leases of this kind. */
    public DistributedLock of(DistributedLock lock) {
        return lock.withMode(mode).withPermits(permits);
    }

    @Override
    public String toString() {
        return description;
    }
}
