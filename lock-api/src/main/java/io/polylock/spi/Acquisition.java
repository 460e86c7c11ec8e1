// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.internal.Checks;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/** The answer to an acquire request. */
public sealed interface Acquisition {

    /**
     * The lock was granted for its TTL, counted from the decision of the store.
     *
     * @param fencingToken the fencing token of this grant; present if and only if the backend declares {@link Fencing}
     */
    record Granted(OptionalLong fencingToken) implements Acquisition {

        /** Checks that the token is positive and below {@link Fencing#TOKEN_LIMIT}. */
        public Granted {
            fencingToken.ifPresent(Checks::fencingToken);
        }
    }

    /**
     * Another owner holds the lock.
     *
     * @param freeIn the remaining TTL of the holder; empty if the store does not report it or the record does not
     *     expire. It may be rounded down, also to zero
     */
    record Contended(Optional<Duration> freeIn) implements Acquisition, Vote.Join {

        /** Replaces a negative time by zero. */
        public Contended {
            freeIn = Objects.requireNonNull(freeIn, "freeIn").map(left -> left.isNegative() ? Duration.ZERO : left);
        }
    }
}
