// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.acquire;

import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.Waiter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The end of one run of {@link AcquireSteps}. */
public sealed interface Progress {

    /** The call has its lease. */
    record Done(LeaseHandle lease) implements Progress {}

    /** The next run follows after this time, or after a wake-up of the {@link Waiter}. */
    record Paused(Duration time) implements Progress {}

    /**
     * A sender that does not block has a request in flight. The next run must follow when the answer is complete, and not before, even if
     * the call has ended, because the lock may have been granted.
     */
    record Pending(CompletableFuture<?> answer) implements Progress {}
}
