// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.spi.Ownership;

/** The result of a release: whose lease the row had, and which clients wait for the lock. */
public enum ReleaseResult {
    /** The lease was released. */
    NOBODY_WAITS(Ownership.HELD),
    /** The lease was released, and only this client waits. */
    ONLY_RELEASER_WAITS(Ownership.HELD),
    /** The lease was released, and another client must be notified. */
    OTHERS_WAIT(Ownership.HELD),
    /** The lock is held by another owner. */
    OTHER_OWNER(Ownership.OTHER_OWNER),
    /** The lock was free. */
    ABSENT(Ownership.ABSENT);

    private final Ownership ownership;

    ReleaseResult(Ownership ownership) {
        this.ownership = ownership;
    }

    public Ownership ownership() {
        return ownership;
    }
}
