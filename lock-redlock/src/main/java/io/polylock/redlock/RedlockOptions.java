// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.internal.DurationText;
import io.polylock.redlock.internal.node.QuorumRules;
import java.time.Duration;
import java.util.Objects;

/**
 * The options of a quorum. {@code maxTtl} and {@code maxSkew} must be the same for all clients of the quorum. Immutable.
 *
 * @param tokens whether leases have fencing tokens, which costs one more round trip per lock; {@link Tokens#FENCED} by default
 * @param nodeDeadline how long an acquisition or a release waits for a silent node after a majority has answered without deciding
 *     the result, 1 ms to 1 minute; 200 ms by default
 * @param maxTtl the longest TTL of a lock, 10 ms to 365 days; 60 s by default. A node that has lost its data does not count for
 *     this time plus {@code maxSkew}
 * @param maxSkew the largest difference between the clocks of the nodes, 0 to 1 hour; 1 s by default
 * @param listener receives events of the nodes; by default one that does nothing
 */
public record RedlockOptions(
        Tokens tokens, Duration nodeDeadline, Duration maxTtl, Duration maxSkew, RedlockListener listener) {

    /** Whether leases have fencing tokens. */
    public enum Tokens {
        /** Leases have fencing tokens. Every node must have the feature {@link io.polylock.spi.QuorumMember}. */
        FENCED,
        /** Leases have no fencing tokens, so a resource cannot refuse the late write of a former holder. */
        UNFENCED
    }

    /** Fencing tokens, a node deadline of 200 ms, TTLs up to 60 s, and clocks that differ by at most 1 s. */
    public static final RedlockOptions DEFAULTS = new RedlockOptions(
            Tokens.FENCED,
            Duration.ofMillis(200),
            Duration.ofSeconds(60),
            Duration.ofSeconds(1),
            new RedlockListener() {});

    /**
     * Checks the ranges.
     *
     * @throws IllegalArgumentException if a value is out of its range; the message names it
     */
    public RedlockOptions {
        Objects.requireNonNull(tokens, "tokens");
        Objects.requireNonNull(listener, "listener");
        requireRange("nodeDeadline", nodeDeadline, Duration.ofMillis(1), Duration.ofMinutes(1));
        requireRange("maxTtl", maxTtl, Duration.ofMillis(10), Duration.ofDays(365));
        requireRange("maxSkew", maxSkew, Duration.ZERO, Duration.ofHours(1));
    }

    /**
     * Returns these options with or without fencing tokens.
     *
     * @param newTokens whether leases have fencing tokens
     */
    public RedlockOptions withTokens(Tokens newTokens) {
        return new RedlockOptions(newTokens, nodeDeadline, maxTtl, maxSkew, listener);
    }

    /**
     * Returns these options with another wait for a silent node.
     *
     * @param newNodeDeadline 1 ms to 1 minute
     */
    public RedlockOptions withNodeDeadline(Duration newNodeDeadline) {
        return new RedlockOptions(tokens, newNodeDeadline, maxTtl, maxSkew, listener);
    }

    /**
     * Returns these options with another longest TTL.
     *
     * @param newMaxTtl 10 ms to 365 days, the same for all clients of the quorum
     */
    public RedlockOptions withMaxTtl(Duration newMaxTtl) {
        return new RedlockOptions(tokens, nodeDeadline, newMaxTtl, maxSkew, listener);
    }

    /**
     * Returns these options with another largest difference between the clocks.
     *
     * @param newMaxSkew 0 to 1 hour, the same for all clients of the quorum
     */
    public RedlockOptions withMaxSkew(Duration newMaxSkew) {
        return new RedlockOptions(tokens, nodeDeadline, maxTtl, newMaxSkew, listener);
    }

    /**
     * Returns these options with another listener.
     *
     * @param newListener receives events of the nodes
     */
    public RedlockOptions withListener(RedlockListener newListener) {
        return new RedlockOptions(tokens, nodeDeadline, maxTtl, maxSkew, newListener);
    }

    QuorumRules rules(int nodes) {
        return new QuorumRules(nodes, tokens, nodeDeadline, maxTtl, maxSkew);
    }

    private static void requireRange(String what, Duration value, Duration least, Duration most) {
        Objects.requireNonNull(value, what);
        if (value.compareTo(least) < 0 || value.compareTo(most) > 0) {
            throw new IllegalArgumentException(what + " must be " + DurationText.exact(least) + " to "
                    + DurationText.exact(most) + " but was " + DurationText.exact(value));
        }
    }
}
