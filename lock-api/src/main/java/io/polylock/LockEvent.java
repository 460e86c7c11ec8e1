// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * An event about a lock of a manager, for its {@link LockListener}s. Contains no owner token. Later versions may add
 * events, so a {@code switch} over events needs a default branch. Immutable.
 */
public sealed interface LockEvent {

    /** Returns the name of the lock. */
    String lockName();

    /**
     * A lease was granted.
     *
     * @param lockName the name of the lock
     * @param waited the time from the start of the call to the grant
     * @param wokenBy the reason of the request that was granted
     * @param fencingToken the fencing token of the lease; empty if the store has none
     * @param leaseId identifies the lease among the events of this JVM
     */
    record Acquired(String lockName, Duration waited, WokenBy wokenBy, OptionalLong fencingToken, long leaseId)
            implements LockEvent {}

    /**
     * A call has to wait, because another owner holds the lock or other calls are before it in the queue. Published
     * once for each call.
     *
     * @param lockName the name of the lock
     * @param freeIn the remaining TTL of the holder; empty if this call did not ask the store or the store did not
     *     report it
     */
    record Contended(String lockName, Optional<Duration> freeIn) implements LockEvent {}

    /**
     * A call ended with a {@link LockTimeoutException}.
     *
     * @param lockName the name of the lock
     * @param waited the time from the start of the call to its end
     */
    record TimedOut(String lockName, Duration waited) implements LockEvent {}

    /**
     * A call ended with a {@link LockBackendException}, because the store did not answer or refused the request.
     *
     * @param lockName the name of the lock
     * @param outcome what is known about the last request
     * @param waited the time from the start of the call to its end
     */
    record Failed(String lockName, LockBackendException.Outcome outcome, Duration waited) implements LockEvent {}

    /**
     * The store renewed a lease.
     *
     * @param lockName the name of the lock
     * @param margin the remaining validity just before the renewal; a value near zero means that the lease was almost
     *     lost
     * @param ttl the TTL of the lease; minus the margin, it is the time since the renewal before
     * @param leaseId identifies the lease among the events of this JVM
     */
    record Renewed(String lockName, Duration margin, Duration ttl, long leaseId) implements LockEvent {}

    /**
     * A lease was lost.
     *
     * @param lockName the name of the lock
     * @param cause the cause of the loss
     * @param held the time from the request that was granted to the loss
     * @param leaseId identifies the lease among the events of this JVM
     */
    record Lost(String lockName, LossCause cause, Duration held, long leaseId) implements LockEvent {}

    /**
     * A lease was released. Published once for each outcome: if a release with an
     * {@linkplain ReleaseOutcome#UNKNOWN unknown} outcome is repeated and its outcome becomes known, a second event
     * follows.
     *
     * @param lockName the name of the lock
     * @param outcome the outcome of the release
     * @param held the time from the request that was granted to the release, or to the loss if that was earlier
     * @param leaseId identifies the lease among the events of this JVM
     */
    record Released(String lockName, ReleaseOutcome outcome, Duration held, long leaseId) implements LockEvent {}

    /**
     * The undo of a request with an unknown outcome started or ended.
     *
     * @param lockName the name of the lock
     * @param step the new state of the undo
     */
    record Undo(String lockName, UndoStep step) implements LockEvent {}

    /**
     * Release signals for a lock may have been missed, because the connection to the store was broken. The manager asks
     * the store instead.
     *
     * @param lockName the name of the lock
     */
    record SignalGap(String lockName) implements LockEvent {}

    /** The reason why a call sent its request at a certain time. */
    enum WokenBy {
        /** It was the first request of the call. */
        FIRST_ASK,
        /** The store signalled a release. */
        SIGNAL,
        /** Another lease of the same manager was released, and the lock was handed over. */
        HAND_OVER,
        /** The TTL of the holder was about to end. */
        HOLDER_EXPIRY,
        /** The poll interval had passed, or the manager had just subscribed to the release signals. */
        POLL,
        /** A lease of the same manager was released. */
        LOCAL_RELEASE
    }

    /** The state of an undo. */
    enum UndoStep {
        /** The manager releases the lock in the background. */
        STARTED,
        /** The store has answered. The request left no lock behind. */
        DONE,
        /** The manager gave up. If the store had granted the lock, it frees it at the end of the TTL. */
        GIVEN_UP
    }
}
