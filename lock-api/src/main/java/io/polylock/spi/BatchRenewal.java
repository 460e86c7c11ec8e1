// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import java.util.List;

/** Renews many leases in one round trip. */
public non-sealed interface BatchRenewal extends BackendFeature {

    /**
     * Renews each lease as {@link LockBackend#renew} does. A failure of one renewal must not affect the others (REN-6).
     *
     * @param requests the renewals; the shortest {@link LockRequest#answerWithin()} is the timeout of the call
     * @return one result for each request, in the same order
     */
    List<RenewResult> renewAll(List<LockRequest> requests);

    /**
     * Shows which locks are taken, for the search for a free permit. A backend whose renewal is a write and then a read can leave out the
     * write.
     *
     * @param requests exclusive requests whose owner holds no lock
     * @return the results that {@link #renewAll} has for them
     */
    default List<RenewResult> probeAll(List<LockRequest> requests) {
        return renewAll(requests);
    }
}
