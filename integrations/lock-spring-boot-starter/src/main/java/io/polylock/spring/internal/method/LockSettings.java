// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockException;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.spring.Locked;
import java.time.Duration;
import java.util.Optional;

/** The attributes of {@link Locked} that may differ between the locks of one method. */
public record LockSettings(
        Duration ttl, Duration minHold, Optional<Duration> maxHold, int permits, LockMode mode, Fencing fencing) {

    /** The attribute {@code fenced}. */
    public enum Fencing {
        ON,
        OFF
    }

    public DistributedLock applyTo(DistributedLock lock) {
        DistributedLock unlimited =
                lock.withTtl(ttl).withMinHold(minHold).withPermits(permits).withMode(mode);
        return maxHold.map(unlimited::withMaxHold).orElse(unlimited);
    }

    /** Returns the settings of a lock that two annotations of one call name. Writing covers reading. */
    LockSettings stronger(LockSettings other) {
        if (!equalsExceptMode(other)) {
            throw new IllegalArgumentException(
                    "two @Locked annotations of the call name the same lock with different attributes; make them equal, except for the mode");
        }
        return mode == LockMode.WRITE ? this : other;
    }

    /** Returns false if the lock only limits or orders calls, so that it does not matter which data they see. */
    public boolean guardsData() {
        return fencing == Fencing.ON && permits == 1;
    }

    public boolean isFenced() {
        return guardsData() && mode == LockMode.WRITE;
    }

    boolean equalsExceptMode(LockSettings other) {
        return equals(new LockSettings(other.ttl, other.minHold, other.maxHold, other.permits, mode, other.fencing));
    }

    /** Lets the release of a lease with these settings free its lock at once. */
    public void removeMinHold(LockManager manager, Lease lease) {
        try {
            if (!minHold.isZero()) {
                manager.lock(lease.lockName()).withMode(mode).extend(lease);
            }
        } catch (LockException e) {
            // The lock then stays taken for its minimum hold.
        }
    }
}
