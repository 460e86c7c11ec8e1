// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.integration;

import io.polylock.Lease;

/** The renewal of a lease. Each lease of a manager has this type. */
public interface RenewedLease extends Lease {

    /** Returns whether the manager renews the lease. */
    boolean isRenewed();

    /**
     * Sends one renewal on the calling thread. The lease keeps its options, and is lost afterwards if the store does not have it.
     *
     * @throws io.polylock.LockBackendException if the store did not answer or refused the request
     */
    void renewNow();
}
