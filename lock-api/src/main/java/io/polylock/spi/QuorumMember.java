// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockBackendException;
import java.time.Duration;
import java.util.Optional;

/**
 * A node of a quorum with fencing tokens. A lock is granted in two phases: {@link #join} acquires the lock on each node
 * and creates a token there, and {@link #confirm} stores one token on all nodes. Tokens always increase, because a
 * confirmed token is stored on a majority, and each later majority contains one of these nodes.
 *
 * <p>The node stores a random id of its memory, and the time since when this memory exists. The first call of
 * {@link #join} or {@link #memory} creates both in one atomic step. Both must be lost whenever locks are lost.
 * Therefore a store must not declare this feature if it can fail over to a copy with older data, or restart with a part
 * of its data under the same id: it would vote although it has forgotten locks.
 */
public non-sealed interface QuorumMember extends BackendFeature {

    /**
     * Phase 1: acquires the lock on this node as {@link LockBackend#tryAcquire} does, and stores a new fencing token.
     * During a hand-over the lock also counts as free if the giver holds it.
     *
     * @param request the lock and its new owner
     * @param giver the current owner during a hand-over; otherwise empty
     * @return {@link Vote.Joined} or {@link Acquisition.Contended}
     * @throws LockBackendException if there is no answer; if the outcome is UNKNOWN, the lock may be held
     */
    Vote.Join join(LockRequest request, Optional<OwnerToken> giver);

    /**
     * Phase 2: stores the fencing token of the quorum. The node refuses unless all these conditions are met:
     *
     * <ul>
     *   <li>This owner still holds the lock.
     *   <li>The node has not lost its data since phase 1: the incarnation is the same, and a token is stored. Otherwise
     *       it may have lost the confirmed token of another owner.
     *   <li>The stored token is not larger. An equal one comes from an earlier request of this owner, so a repeated
     *       request gets the same answer.
     *   <li>The token, read as a time in microseconds, is not ahead of the clock of this node by more than
     *       {@code maxSkew}.
     * </ul>
     *
     * @param request the lock and its owner
     * @param incarnation the incarnation in the answer of this node to phase 1
     * @param token one more than the largest token of phase 1: positive, below 2^53
     * @param maxSkew the largest permitted difference between the clocks of the nodes: not negative
     * @return {@link Vote.Confirmed} or {@link Vote.Refused}
     * @throws LockBackendException if there is no answer; if the outcome is UNKNOWN, the token may be stored
     */
    Vote.Confirmation confirm(LockRequest request, String incarnation, long token, Duration maxSkew);

    /**
     * Returns the state of this node's memory. Creates a memory if there is none, as {@link #join} does.
     *
     * @param answerWithin the timeout: positive
     * @return the incarnation, the age and the clock
     * @throws LockBackendException if there is no answer
     */
    Memory memory(Duration answerWithin);

    /**
     * Marks the memory of this node as old. An operator confirms by this call that the node has not lost data, for
     * example because the quorum is new. The incarnation does not change. The backend itself must never call it.
     *
     * @param answerWithin the timeout: positive
     * @return the state of the memory, whose age is now the time since 1970
     * @throws LockBackendException if there is no answer; if the outcome is UNKNOWN, the memory may be marked as old
     */
    Memory vouch(Duration answerWithin);
}
