// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.LockEvent.WokenBy;
import io.polylock.internal.common.Checks;
import io.polylock.internal.common.LockOptions;
import io.polylock.internal.common.Slot;
import io.polylock.internal.lease.HandoverSeries;
import io.polylock.internal.lease.RequestSender;
import io.polylock.internal.permit.Slots;
import io.polylock.internal.queue.AttemptContext;
import io.polylock.internal.queue.AttemptResult;
import io.polylock.internal.queue.PendingAttempt;
import io.polylock.internal.queue.Recipient;
import io.polylock.internal.queue.WaitQueues;
import io.polylock.internal.queue.Waiter;
import java.time.Duration;

/** Lets permits use the requests and the queues of exclusive locks. Thread-safe. */
record EngineSlots(
        EngineContext innerContext,
        ManagerLifecycle managerLifecycle,
        StartPhase startPhase,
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
    public PendingAttempt ask(
            RequestSender sender, Slot slot, LockOptions options, Duration timeLimit, Recipient recipient) {
        return acquireAttempt.start(
                sender,
                slot,
                options,
                timeLimit,
                new AttemptContext(recipient, WokenBy.FIRST_ASK, HandoverSeries.NONE));
    }

    @Override
    public AttemptResult.Obstacle obstacle(Slot slot) {
        return acquireAttempt.obstacle(slot);
    }

    @Override
    public Wait newWait(Slot slot, LockOptions options, Waiter.Origin origin) {
        AsyncAcquire acquire = new AsyncAcquire(
                innerContext,
                managerLifecycle,
                startPhase,
                wakeUp -> new Waiter(slot, options, innerContext.clock().nanoTime(), UNTIL_CANCELLED, wakeUp, origin),
                waiter -> new AcquireLoop(
                        innerContext,
                        innerContext.asyncLane().sender(),
                        managerLifecycle,
                        waitQueues,
                        acquireAttempt,
                        queueSubscriber,
                        waiter));
        return new Wait(acquire.waiter(), acquire.future(), acquire::start);
    }
}
