// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.common;

import io.polylock.LockMode;
import io.polylock.spi.LockName;

/**
 * The record in the store behind one permit, and the mode in which a lease uses it. The first permit has the name of its lock, so that a lock without permits, also that of
 * an older client, counts as one permit.
 *
 * @param lockName the name that the application uses, and that leases, events and exceptions report
 * @param permit the number of the permit, from 1
 * @param storedName the name in the store
 */
public record Slot(LockName lockName, int permit, LockName storedName, LockMode mode) {

    public static Slot of(LockName lockName, int permit) {
        LockName storedName = permit == 1 ? lockName : new LockName(lockName + "#permit-" + permit);
        return new Slot(lockName, permit, storedName, LockMode.WRITE);
    }

    /** The only slot of an exclusive lock. */
    public static Slot first(LockName lockName) {
        return of(lockName, 1);
    }

    public Slot withMode(LockMode newMode) {
        return newMode == mode ? this : new Slot(lockName, permit, storedName, newMode);
    }

    public boolean isRead() {
        return mode == LockMode.READ;
    }
}
