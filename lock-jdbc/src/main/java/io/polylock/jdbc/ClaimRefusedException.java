// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

/**
 * Thrown if the {@link Fence} refuses a transaction that could lose an update. The transaction must be rolled back. It can then be
 * retried with a new lease, which also repeats its calls to other systems.
 * It is no {@link io.polylock.LockException}, whose subclasses are fixed.
 */
public final class ClaimRefusedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** Why the claim was refused. */
    public enum Reason {
        /** The lease has ended, or one with a larger token has claimed the row. It cannot claim again. */
        OUTDATED_LEASE,
        /** The snapshot of the transaction lacks a commit of the last holder. The same lease can claim in a new transaction. */
        STALE_SNAPSHOT
    }

    private final Reason reason;

    ClaimRefusedException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    /** Returns why the claim was refused. */
    public Reason reason() {
        return reason;
    }
}
