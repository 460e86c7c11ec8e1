// SPDX-License-Identifier: Apache-2.0
package io.polylock;

/** The reason why a lease was lost. */
public enum LossCause {
    /** The validity ended without a renewal, or while the machine slept. */
    EXPIRED,
    /** Another owner holds the lock in the store. */
    TAKEN,
    /**
     * The store has no record of the lease before the end of its TTL: an operator revoked it, or the store lost data.
     */
    REVOKED,
    /** The validity ended while the store did not answer the renewals. */
    UNREACHABLE,
    /** The maximum hold of {@link DistributedLock#withMaxHold} was over. */
    MAX_HOLD,
    /** The manager or the {@link Leadership} was closed, and its close grace was over. */
    CLOSED
}
