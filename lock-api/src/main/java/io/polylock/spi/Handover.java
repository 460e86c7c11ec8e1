// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockBackendException;

/** Passes a lock from one owner to the next in one atomic step, so that no other owner can acquire it in between. */
public non-sealed interface Handover extends BackendFeature {

    /**
     * Passes the lock from the giver, its current owner, to the heir, the next owner (HND-1). The heir gets the lock
     * for its own TTL, with a new fencing token. If the giver does not hold the lock, nothing is changed (HND-2). A
     * repeated request gets the same answer as the first one (HND-3).
     *
     * @param giver the owner token of the current owner
     * @param heir the request of the next owner; its {@link LockRequest#answerWithin()} is the timeout of the call
     * @return granted to the heir, or contended if the giver did not hold the lock. The manager reads a contended
     *     answer with {@link Acquisition.Contended#freeIn()} as {@link Ownership#OTHER_OWNER}, and one without it as
     *     {@link Ownership#ABSENT}, so report the remaining TTL if another owner holds the lock
     * @throws LockBackendException if there is no answer; if the outcome is UNKNOWN, either of them may hold the lock
     */
    Acquisition handOver(OwnerToken giver, LockRequest heir);
}
