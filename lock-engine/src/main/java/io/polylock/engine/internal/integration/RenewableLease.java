// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.integration;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockException;
import java.time.Duration;
import java.util.List;

/** What the integrations need of a lease. Each lease of a manager has this type. */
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

    /**
     * Renews those of the leases that belong to the manager of this one, in as few requests as the store allows. A lease is lost afterwards
     * if the store does not have it. After a request without an answer, the remaining leases are not renewed.
     *
     * @return the leases of other managers
     */
    List<RenewableLease> renewTogether(List<RenewableLease> leases);

    /** Returns the exception for a lease that is not held. */
    LeaseLostException loss();

    /** Tells the listeners and the log that a step after the grant, such as a claim of the fence, has failed the call of this lease. */
    void reportFailure(LockException failure);
}
