// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.LockMode;
import io.polylock.engine.internal.lease.LeaseHandle;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** One owner token to which the store has granted a lock, and what is known about it. */
final class Grant {

    final String id;
    final String manager;
    final String slot;
    final LockMode mode;

    /** The managers whose requests the store has answered while this grant held the lock. */
    final Set<String> seenBy = new HashSet<>();

    long start;

    /** The end of the TTL, or the time of the release. */
    long end;

    /** Whether the store has found this owner token released, handed over or expired since it last granted the lock. */
    boolean settled;

    boolean endedByRelease;

    /** The last time at which the manager gave up a release without an answer. */
    long releaseFailedAt = Long.MIN_VALUE;

    /** Whether a fault has affected one of its requests. */
    boolean hadFault;

    /** Whether the manual lets the lock end with its TTL, because of what the application did. */
    boolean leftToTtl;

    /** Whether the manager got a confirmation of a renewal after the validity of the lease. */
    boolean renewedAfterLoss;

    boolean hadMinHold;

    Optional<LeaseHandle> lease = Optional.empty();

    Grant(String id, String manager, String slot, LockMode mode) {
        this.id = id;
        this.manager = manager;
        this.slot = slot;
        this.mode = mode;
    }

    @Override
    public String toString() {
        return (mode == LockMode.READ ? "the read grant " : "the grant ") + id + " of '" + slot + "' to " + manager;
    }
}
