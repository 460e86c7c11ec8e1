// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.internal.common.Slot;
import io.polylock.internal.event.EventPublisher;
import io.polylock.internal.queue.WaitQueues;
import io.polylock.spi.ReleaseSignals.SignalListener;

/**
 * Passes the release signals of a lock to the queue that has subscribed to them. It has no reference to the call that
 * created it, because the subscription outlives that call and would keep its lease reachable, and so renewed.
 */
record QueueSignalListener(WaitQueues waitQueues, EventPublisher eventPublisher, Slot slot, long queueId)
        implements SignalListener {

    @Override
    public void released() {
        waitQueues.signalled(slot.storedName(), queueId);
    }

    @Override
    public void gap() {
        waitQueues.signalled(slot.storedName(), queueId);
        eventPublisher.signalGap(slot.lockName());
    }
}
