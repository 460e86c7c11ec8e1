// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.lease.LeaseHandle;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/** The result of one acquire request. */
public sealed interface AttemptResult {

    /** The lock was granted, and the lease is valid. */
    record Acquired(LeaseHandle lease) implements AttemptResult {}

    /**
     * The lock is taken.
     *
     * @param freeIn the remaining TTL of the holder, if the store reported it
     */
    record Contended(Optional<Duration> freeIn, Obstacle obstacle) implements AttemptResult {

        /** The result for a taken lock whose holder and remaining TTL are unknown. */
        public static final Contended TAKEN = new Contended(Optional.empty(), Obstacle.OTHER_OWNER);

        /** Combines the answers for two slots of one lock. */
        public Contended and(Contended other) {
            return new Contended(
                    Stream.concat(freeIn.stream(), other.freeIn.stream()).min(Comparator.naturalOrder()),
                    obstacle == Obstacle.OTHER_OWNER || other.obstacle == Obstacle.OWN_REQUEST
                            ? other.obstacle
                            : obstacle);
        }
    }

    /** The reason why a lock is taken. */
    enum Obstacle {
        /** Another owner holds it, or a waiting writer holds back a reader. */
        OTHER_OWNER,
        /** Another program holds it, which sends no release signal. */
        FOREIGN_OWNER,
        /** The group of readers is full. */
        READER_LIMIT,
        /** An earlier request of this manager, whose outcome is unknown, may hold it. */
        OWN_REQUEST
    }

    /** The request failed. If the store may have granted the lock, an undo has started. */
    record Failed(LockBackendException failure, Evidence evidence) implements AttemptResult {

        /** What a failure says about the store. */
        public enum Evidence {
            STRONG,
            /** The end of the wait shortened the request's timeout, and the request ran into it. The store may still be healthy. */
            WEAK
        }

        public Failed(LockBackendException failure) {
            this(failure, Evidence.STRONG);
        }

        /** Marks the failure as weak evidence if the request had a shortened timeout and used at least half of it. */
        public Failed after(long tookNanos, Duration timeLimit, Duration usualTimeLimit) {
            boolean wasCutShort = timeLimit.compareTo(usualTimeLimit) < 0 && tookNanos >= timeLimit.toNanos() / 2;
            return wasCutShort ? new Failed(failure, Evidence.WEAK) : this;
        }

        /** A refusal ends a wait, because a further request would be refused too. */
        public void throwIfRefused() {
            if (failure.outcome() == Outcome.REFUSED) {
                throw failure;
            }
        }
    }
}
