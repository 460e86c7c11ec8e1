// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.context.CallLane;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * How one blocking call waits. A platform thread waits itself, and gets futures that are complete. For a virtual thread, the manager
 * waits without a thread.
 */
interface Waits {

    /** Waits for one lock. The future fails with the exception of the call, which is an {@link InterruptedException} after an interrupt. */
    CompletableFuture<LeaseHandle> forLock(LockName name, LockOptions options, Duration wait, Waiter.Origin origin);

    /** Waits until all futures are complete, or the time is over. An interrupt does not end this wait. */
    CompletableFuture<?> forAll(List<? extends CompletableFuture<?>> futures, Duration longest);

    boolean isInterrupted();

    /** Sends the requests for which {@link #forAll} waits. */
    CallLane lane();
}
