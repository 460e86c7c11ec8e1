// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.internal.Checks;
import java.time.Duration;
import java.util.Objects;

/** The answer of a quorum node to one of the two phases. */
public sealed interface Vote {

    /** The answer to {@link QuorumMember#join}: {@link Joined} or {@link Acquisition.Contended}. */
    sealed interface Join extends Vote permits Joined, Acquisition.Contended {}

    /** The answer to {@link QuorumMember#confirm}. */
    sealed interface Confirmation extends Vote {}

    /**
     * The node granted the lock.
     *
     * @param token the fencing token that the node created and stored: positive, below {@link Fencing#TOKEN_LIMIT}
     * @param incarnation the random id of the node's memory, which is created in the same step if necessary; if two
     *     nodes have the same id, the quorum lists one store twice
     * @param age the time since this memory was created, by the clock of the node; a node with a young memory may have
     *     lost data
     * @param clockMicros the clock of the node in microseconds since 1970, to measure the difference between the nodes
     * @param before the previous owner of the lock on this node
     */
    record Joined(long token, String incarnation, Duration age, long clockMicros, Before before) implements Join {

        /** The previous owner of a lock on a node. */
        public enum Before {
            /** The lock was free. */
            FREE,
            /** The same owner: the request was repeated, and gets the same token again. */
            OWN,
            /** The giver of a hand-over. */
            GIVERS
        }

        /** Checks the values. */
        public Joined {
            Objects.requireNonNull(incarnation, "incarnation");
            Objects.requireNonNull(age, "age");
            Objects.requireNonNull(before, "before");
            Checks.fencingToken(token);
        }
    }

    /** The node stored the token, and the owner still holds the lock there. */
    record Confirmed() implements Confirmation {}

    /**
     * The node did not store the token.
     *
     * @param reason the condition that was not met
     */
    record Refused(Reason reason) implements Confirmation {

        /** The condition for a confirmation that was not met. */
        public enum Reason {
            /** The owner does not hold the lock on this node. */
            NOT_OWNER,
            /** The node has lost all data or the stored token since phase 1. */
            FORGOTTEN,
            /** The stored token is larger. */
            OUTDATED,
            /** The token, read as a time, is too far ahead of the clock of the node. */
            AHEAD_OF_CLOCK
        }
    }
}
