// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.permit;

import io.polylock.Lease;
import io.polylock.internal.common.LockOptions;
import io.polylock.internal.common.Slot;
import io.polylock.internal.lease.RequestSender;
import io.polylock.internal.queue.AttemptResult;
import io.polylock.internal.queue.PendingAttempt;
import io.polylock.internal.queue.Recipient;
import io.polylock.internal.queue.Waiter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** What permits need of the engine: requests and waits for the exclusive lock of one slot. */
public interface Slots {

    /**
     * A wait for one slot, without a deadline and without events. It runs on the threads of asynchronous calls.
     *
     * @param result completes on the same threads; cancelling it ends the wait and releases a later grant
     * @param start starts the wait, once
     */
    record Wait(Waiter waiter, CompletableFuture<Lease> result, Runnable start) {}

    /** Throws {@link IllegalStateException} if the manager is closed. */
    void requireOpen();

    /** Sends one acquire request. */
    PendingAttempt ask(RequestSender sender, Slot slot, LockOptions options, Duration timeLimit, Recipient recipient);

    /** What holds a slot that is taken. */
    AttemptResult.Obstacle obstacle(Slot slot);

    Wait newWait(Slot slot, LockOptions options, Waiter.Origin origin);
}
