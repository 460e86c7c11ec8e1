// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockBackendException;
import java.time.Duration;
import java.util.Optional;

/**
 * Sends a request and reads its answer later, so that one thread can ask several stores at the same time. Each method
 * sends the same request as the operation of the same name. It may wait for a connection, but not for the answer. The
 * operations of a feature work only if the backend declares that feature. Thread-safe.
 *
 * @deprecated The library does not call it. The manager uses {@link AsyncRequests}, and a quorum {@link AsyncQuorumMember}.
 * @hidden
 */
@Deprecated
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know @hidden
public non-sealed interface SplitPhase extends BackendFeature {

    /**
     * Sends {@link LockBackend#tryAcquire}.
     *
     * @param request the lock and its new owner; the timeout {@link LockRequest#answerWithin()} starts now
     * @return the pending answer
     * @throws LockBackendException if the request could not be sent
     */
    Pending<Acquisition> tryAcquire(LockRequest request);

    /**
     * Sends {@link LockBackend#renew}.
     *
     * @param request the lock and its owner
     * @return the pending answer
     * @throws LockBackendException if the request could not be sent
     */
    Pending<Ownership> renew(LockRequest request);

    /**
     * Sends {@link LockBackend#release}.
     *
     * @param request the lock and its owner
     * @return the pending answer
     * @throws LockBackendException if the request could not be sent
     */
    Pending<Ownership> release(LockRequest request);

    /**
     * Sends {@link Handover#handOver}.
     *
     * @param giver the owner token of the current owner
     * @param heir the request of the next owner
     * @return the pending answer
     * @throws LockBackendException if the request could not be sent
     */
    Pending<Acquisition> handOver(OwnerToken giver, LockRequest heir);

    /**
     * Sends {@link QuorumMember#join}.
     *
     * @param request the lock and its new owner
     * @param giver the current owner during a hand-over; otherwise empty
     * @return the pending answer
     * @throws LockBackendException if the request could not be sent
     */
    Pending<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver);

    /**
     * Sends {@link QuorumMember#confirm}.
     *
     * @param request the lock and its owner
     * @param incarnation the incarnation in the answer of the node to phase 1
     * @param token the fencing token to store
     * @param maxSkew the largest permitted difference between the clocks of the nodes
     * @return the pending answer
     * @throws LockBackendException if the request could not be sent
     */
    Pending<Vote.Confirmation> confirm(LockRequest request, String incarnation, long token, Duration maxSkew);

    /**
     * The answer to a request that was sent. The caller must call {@link #answer} until it returns the answer or
     * throws, because the connection is in use until then. Used by one thread at a time, which may be another one than
     * the thread that sent the request. The caller may stop waiting and ask again later, so the answer must keep its
     * place on the connection.
     *
     * @param <T> the type of the answer
     */
    interface Pending<T> {

        /**
         * Waits for the answer.
         *
         * @param longest the longest time to wait; zero or less does not wait
         * @return the answer; empty if it has not arrived yet
         * @throws LockBackendException as the operation does: when its timeout is over at the latest
         */
        Optional<T> answer(Duration longest);
    }
}
