// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The requests of a quorum to one of its nodes, without a thread that waits for the answer. Without this feature, each of them occupies
 * one of a few threads. The backend must declare {@link QuorumMember} too. Thread-safe.
 *
 * <p>The methods never block, and their stages complete within the timeout, as {@link AsyncRequests} describes.
 *
 * <p>A quorum with a node that lacks this feature has no {@link AsyncRequests}, and does not notice there that clients
 * have different settings.
 */
public non-sealed interface AsyncQuorumMember extends BackendFeature {

    /** Returns the backend whose operations these methods perform. A quorum uses the feature only if that very object is its node. */
    LockBackend backend();

    /**
     * Sends {@link QuorumMember#join}.
     *
     * @param request the lock and its new owner
     * @param giver the current owner during a hand-over; otherwise empty
     * @return the answer
     */
    CompletionStage<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver);

    /**
     * Sends {@link QuorumMember#confirm}.
     *
     * @param request the lock and its owner
     * @param incarnation the incarnation in the answer of the node to phase 1
     * @param token the fencing token to store
     * @param maxSkew the largest permitted difference between the clocks of the nodes
     * @return the answer
     */
    CompletionStage<Vote.Confirmation> confirm(LockRequest request, String incarnation, long token, Duration maxSkew);

    /**
     * Sends {@link LockBackend#renew}.
     *
     * @param request the lock and its owner
     * @return the answer
     */
    CompletionStage<Ownership> renew(LockRequest request);

    /**
     * Sends {@link LockBackend#release}.
     *
     * @param request the lock and its owner
     * @return the answer
     */
    CompletionStage<Ownership> release(LockRequest request);

    /**
     * Replaces the one text in which clients describe their quorum, so that they can notice different settings. It is no lock, and
     * inspection does not show it. The exchange is one atomic step, and no name of a lock may collide with the text.
     *
     * @param settings the new text: at most 255 characters of ASCII
     * @param ttl the time for which the store keeps it: 10 ms to 365 days
     * @param answerWithin the timeout: positive
     * @return the text that was replaced; empty if there was none, or its TTL had ended
     */
    CompletionStage<Optional<String>> exchangeSettings(String settings, Duration ttl, Duration answerWithin);
}
