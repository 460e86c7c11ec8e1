// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.node;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.DurationText;
import io.polylock.redlock.RedlockOptions.Tokens;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.Optional;

/**
 * The size and the options of a quorum, and what follows from them.
 *
 * @param nodes the number of nodes
 */
public record QuorumRules(int nodes, Tokens tokens, Duration nodeDeadline, Duration maxTtl, Duration maxSkew) {

    /** How many nodes a lock needs. */
    public int majority() {
        return nodes / 2 + 1;
    }

    /** The age from which the memory of a node counts. Every lock that the node may have forgotten has ended by then. */
    public Duration quarantine() {
        return maxTtl.plus(maxSkew);
    }

    /** The time until a memory of this age counts; empty if it does. */
    public Optional<Duration> quarantineLeft(Duration age) {
        return Optional.of(quarantine().minus(age)).filter(left -> left.compareTo(Duration.ZERO) > 0);
    }

    /** The time between two checks of a healthy node: a quarter of the {@link #quarantine}, and 250 ms to 15 s. */
    public Duration checkInterval() {
        return Duration.ofMillis(Math.clamp(quarantine().toMillis() / 4, 250, 15_000));
    }

    /** False if the lock of the request could outlast the {@link #quarantine}. */
    public boolean allowsTtl(LockRequest request) {
        return request.ttl().compareTo(maxTtl) <= 0;
    }

    public void requireAllowedTtl(LockRequest request) {
        if (!allowsTtl(request)) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    "the TTL of a lock on this quorum must be at most " + DurationText.exact(maxTtl)
                            + " (maxTtl), but that of lock '" + request.name() + "' is "
                            + DurationText.exact(request.ttl()));
        }
    }
}
