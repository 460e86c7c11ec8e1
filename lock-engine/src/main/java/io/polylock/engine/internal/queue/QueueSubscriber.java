// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.queue.SubscriptionState.State;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import java.lang.System.Logger.Level;
import java.util.Optional;

/**
 * Subscribes a queue to the release signals of its lock in the background, and passes them on. The queue polls until the store has
 * confirmed the subscription, so a slow one delays no request. Thread-safe.
 *
 * <p>It has no reference to the call that created it, because the subscription outlives that call and would keep its lease reachable,
 * and so renewed.
 */
public final class QueueSubscriber implements SignalListener {

    private final EngineContext context;
    private final WaitQueues waitQueues;
    private final Slot slot;
    private final WaitQueue queue;

    public QueueSubscriber(EngineContext context, WaitQueues waitQueues, Slot slot, WaitQueue queue) {
        this.context = context;
        this.waitQueues = waitQueues;
        this.slot = slot;
        this.queue = queue;
    }

    public void start() {
        Optional<ReleaseSignals> signals = context.feature(ReleaseSignals.class);
        if (signals.isEmpty()) {
            waitQueues.notSubscribed(queue, State.UNAVAILABLE);
            return;
        }
        try {
            context.subscriptionPool().execute(() -> watch(signals.get()));
        } catch (RuntimeException | Error noThread) {
            failed(noThread);
        }
    }

    private void watch(ReleaseSignals signals) {
        try {
            if (waitQueues.exists(queue)) {
                waitQueues.subscribed(queue, signals.watch(slot.storedName(), this, context.answerWithin()));
            }
        } catch (RuntimeException | Error e) {
            failed(e);
        }
    }

    private void failed(Throwable problem) {
        SafeLog.log(
                Level.DEBUG,
                "subscribing to releases of lock '" + slot.storedName() + "' failed; it is polled instead",
                problem);
        boolean isRefused = problem instanceof LockBackendException failure && failure.outcome() == Outcome.REFUSED;
        waitQueues.notSubscribed(queue, isRefused ? State.UNAVAILABLE : State.FAILED);
    }

    @Override
    public void released() {
        waitQueues.signalled(queue);
    }

    @Override
    public void gap() {
        released();
        context.eventPublisher().signalGap(slot.lockName());
    }
}
