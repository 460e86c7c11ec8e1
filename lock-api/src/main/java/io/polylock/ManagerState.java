// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/**
 * What one manager holds and waits for, as {@link LockManager#describe()} shows it. Immutable.
 *
 * @param leases the leases that are held, the oldest first
 * @param waits the locks that calls wait for, the longest wait first
 */
public record ManagerState(List<Held> leases, List<Waiting> waits) {

    /** Copies the lists. */
    public ManagerState {
        leases = List.copyOf(leases);
        waits = List.copyOf(waits);
    }

    /**
     * A lease of the manager.
     *
     * @param lockName the name of the lock
     * @param permit the number of its permit, from 1
     * @param heldFor the time since its grant
     * @param fencingToken its fencing token; empty if the store has none
     * @param thread the id and name of the thread that has acquired it, as in a thread dump: {@code #57 "worker-3"}
     */
    public record Held(String lockName, int permit, Duration heldFor, OptionalLong fencingToken, String thread) {}

    /**
     * The calls of the manager that wait for one lock.
     *
     * @param lockName the name of the lock
     * @param calls their number
     * @param longest the time for which the first of them has waited
     */
    public record Waiting(String lockName, int calls, Duration longest) {}
}
