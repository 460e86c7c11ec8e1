// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.acquire;

import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.lease.LeaseHandle;
import java.util.Optional;

/** The steps of one call that waits. A blocking call runs them on its thread, and an asynchronous one on a thread pool. */
public interface AcquireSteps {

    /** Takes a place in the queue, without a request. */
    void join();

    /** Carries out all steps that are due. Called by one thread at a time. */
    Progress runUntilPause() throws InterruptedException;

    /** The slot for which the next run probably sends its request; empty if it sends none. Called between two runs, on any thread. */
    Optional<Slot> nextSlot();

    /** Returns the exception at the deadline. Empty while a request is in flight, which may still be granted. */
    Optional<RuntimeException> timeOut();

    /** Ends the wait. Returns a lease that the call was given in the meantime, which the caller must release. */
    Optional<LeaseHandle> leave();
}
