// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.integration;

import io.polylock.Lease;
import java.time.Duration;

/** The renewal of a lease. Each lease of a manager has this type. */
public interface RenewableLease extends Lease {

    /** Returns whether the manager renews the lease. */
    boolean isRenewed();

    /**
     * Renews the lease, and waits for the answer. It keeps its options, and is lost afterwards if the store does not have it.
     *
     * @param wait the time in which a failed request is repeated
     * @throws io.polylock.LockBackendException if the store did not answer or refused the request, and the lease is still held
     */
    void renewNow(Duration wait) throws InterruptedException;
}
