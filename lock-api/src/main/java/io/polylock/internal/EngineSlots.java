// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.LockEvent.WokenBy;
import io.polylock.internal.common.Checks;
import io.polylock.internal.common.LockOptions;
import io.polylock.internal.common.Slot;
import io.polylock.internal.lease.HandoverSeries;
import io.polylock.internal.permit.Slots;
import io.polylock.internal.queue.AttemptContext;
import io.polylock.internal.queue.AttemptResult;
import io.polylock.internal.queue.Recipient;
import io.polylock.internal.queue.WaitQueues;
import java.time.Duration;

/** Lets permits use the requests and the queues of exclusive locks. Thread-safe. */
record EngineSlots(
        EngineContext innerContext,
        ManagerLifecycle managerLifecycle,
        WaitQueues waitQueues,
        AcquireAttempt acquireAttempt,
        QueueSubscriber queueSubscriber)
        implements Slots {

    /** The wait for a slot has no deadline of its own: it is cancelled at the deadline of the last call. */
    private static final Duration UNTIL_CANCELLED = Checks.LARGEST_TTL.multipliedBy(100);

    @Override
    public void requireOpen() {
        managerLifecycle.requireOpen();
    }

    @Override
    public AttemptResult ask(Slot slot, LockOptions options, Duration timeLimit, Recipient recipient)
            throws InterruptedException {
        return acquireAttempt.send(
                slot, options, timeLimit, new AttemptContext(recipient, WokenBy.FIRST_ASK, HandoverSeries.NONE));
    }

    @Override
    public Wait newWait(Slot slot, LockOptions options) {
        AsyncAcquire acquire = new AsyncAcquire(
                innerContext,
                managerLifecycle,
                slot,
                options,
                UNTIL_CANCELLED,
                waiter -> new AcquireLoop(
                        innerContext, managerLifecycle, waitQueues, acquireAttempt, queueSubscriber, waiter),
                timeLimit -> {
                    throw new IllegalStateException("the wait for a slot is never zero");
                });
        return new Wait(acquire.waiter(), acquire.future(), acquire::start);
    }
}
