// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The holder of a lock, as the store reports it. Immutable.
 *
 * @param lockName the name of the lock
 * @param label the label of the manager that holds the lock, by default its host name and process id; empty if the store
 *     has none
 * @param remaining the remaining TTL; empty if the lock does not expire
 * @param fencingToken the fencing token of the lease; empty if the store has none
 * @param heldFor the time since the grant, by the clock of the store, and for readers since the first of them; empty if the store
 *     does not know it
 */
public record LockHolder(
        String lockName,
        Optional<String> label,
        Optional<Duration> remaining,
        OptionalLong fencingToken,
        Optional<Duration> heldFor) {

    /** Checks that no value is null. */
    public LockHolder {
        Objects.requireNonNull(lockName, "lockName");
        Objects.requireNonNull(label, "label");
        Objects.requireNonNull(remaining, "remaining");
        Objects.requireNonNull(fencingToken, "fencingToken");
        Objects.requireNonNull(heldFor, "heldFor");
    }
}
