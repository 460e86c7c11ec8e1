// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.permit;

import io.polylock.internal.common.LockOptions;
import io.polylock.internal.queue.AcquireSteps;
import io.polylock.internal.queue.AttemptResult;
import io.polylock.internal.queue.Recipient;
import io.polylock.internal.queue.Waiter;
import io.polylock.spi.LockName;
import java.time.Duration;

/**
 * The permits of one manager. A permit is an exclusive lease on one of several names, so a lock cannot have more holders than
 * names, and the store keeps no count. A call first makes a {@link PermitSearch}, and then waits in {@link PermitQueues}.
 * Thread-safe.
 */
public final class Permits {

    private final PermitContext context;
    private final PermitQueues queues;

    public Permits(PermitContext context) {
        this.context = context;
        this.queues = new PermitQueues(context);
    }

    /** Looks for a free permit once. Each request has the time limit. */
    public AttemptResult search(LockName name, LockOptions options, Duration timeLimit, Recipient recipient)
            throws InterruptedException {
        return new PermitSearch(context, name, options, timeLimit::toNanos).run(recipient);
    }

    public AcquireSteps newCall(Waiter waiter) {
        return new PermitCall(context, queues, waiter);
    }
}
