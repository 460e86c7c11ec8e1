// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.acquire;

import io.polylock.internal.common.Slot;
import io.polylock.internal.lease.LeaseHandle;
import io.polylock.internal.queue.Waiter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The steps of one call that waits. A blocking call runs them on its thread, and an asynchronous one on a thread pool. */
public interface AcquireSteps {

    /** Takes a place in the queue, without a request. */
    void join();

    /**
     * Carries out all steps that are due. If that yields no lease, the call continues after {@link #pauseTime} or a wake-up of
     * its {@link Waiter}. Called by one thread at a time.
     */
    Optional<LeaseHandle> runUntilPause() throws InterruptedException;

    Duration pauseTime();

    /** The slot for which the next run probably sends its request; empty if it sends none. Called between two runs, on any thread. */
    Optional<Slot> nextSlot();

    /**
     * The answer to a request that the last run has sent without blocking. It takes the place of the pause: the next run must follow
     * when it is complete, and not before, even if the call has ended, because the lock may have been granted.
     */
    Optional<CompletableFuture<?>> pendingAnswer();

    /** Returns the exception at the deadline. Empty while a request is in flight, which ends then too and may still be granted. */
    Optional<RuntimeException> timeOut();

    /** Ends the wait. Returns a lease that the call was given in the meantime, which the caller must release. */
    Optional<LeaseHandle> leave();
}
