// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.common.Slot;
import io.polylock.internal.queue.WaitQueues;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.lang.System.Logger.Level;
import java.util.Optional;

/**
 * Subscribes queues to release signals in the background. A queue polls until the store has confirmed its subscription, so
 * a slow subscription delays no request. Thread-safe.
 */
record QueueSubscriber(EngineContext engineContext, WaitQueues waitQueues) {

    void subscribe(Slot slot, long queueId) {
        LockName name = slot.storedName();
        Optional<ReleaseSignals> signals = engineContext.backend().feature(ReleaseSignals.class);
        if (signals.isEmpty()) {
            waitQueues.signalsUnavailable(name, queueId);
            return;
        }
        try {
            engineContext.subscriptionPool().execute(() -> watch(signals.get(), slot, queueId));
        } catch (RuntimeException | Error noThread) {
            failed(name, queueId, noThread);
        }
    }

    private void watch(ReleaseSignals signals, Slot slot, long queueId) {
        LockName name = slot.storedName();
        if (!waitQueues.exists(name, queueId)) {
            return;
        }
        try {
            QueueSignalListener listener =
                    new QueueSignalListener(waitQueues, engineContext.eventPublisher(), slot, queueId);
            waitQueues.subscribed(name, queueId, signals.watch(name, listener, engineContext.answerWithin()));
        } catch (RuntimeException | Error e) {
            failed(name, queueId, e);
        }
    }

    private void failed(LockName name, long queueId, Throwable problem) {
        SafeLog.log(
                Level.DEBUG,
                () -> "subscribing to releases of lock '" + name + "' failed; it is polled instead",
                problem);
        if (problem instanceof LockBackendException failure && failure.outcome() == Outcome.REFUSED) {
            waitQueues.signalsUnavailable(name, queueId);
        } else {
            waitQueues.subscriptionFailed(name, queueId);
        }
    }
}
