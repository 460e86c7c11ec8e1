// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.engine.internal.lease.LeaseHandle;

/**
 * The next step of a waiter. Some steps name their queue, because another queue for the same lock may have
 * replaced it when their request ends.
 */
public sealed interface WaitStep {

    /** Send an acquire request. */
    record Ask(AttemptContext attemptContext) implements WaitStep {}

    /** Subscribe the queue to the release signals of the lock. */
    record Subscribe(WaitQueue queue) implements WaitStep {}

    /** Read who holds the lock, so that the exception after a timeout can name the holder. */
    record Inspect(WaitQueue queue) implements WaitStep {}

    /** Wait for this time, or until the waiter is woken up. */
    record Pause(long nanos) implements WaitStep {}

    /** Take the lease of a lock that was handed over to the waiter. */
    record TakeLease(LeaseHandle lease) implements WaitStep {}

    /** Give up, because the time of the waiter is over. */
    record TimeOut() implements WaitStep {}
}
