// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.engine.internal.acquire.AcquireLoop;
import io.polylock.engine.internal.acquire.AcquireSteps;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.permit.PermitQueues;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.spi.LockName;
import java.time.Duration;

/** Creates the waiter and the steps of a wait for one lock, whichever threads carry them out. Thread-safe. */
final class StepsFactory {

    private final CallContext calls;
    private final EngineContext context;
    private final PermitQueues permitQueues;

    StepsFactory(CallContext calls) {
        this.calls = calls;
        this.context = calls.engine();
        this.permitQueues = new PermitQueues(calls);
    }

    /** A call with a wait of zero makes one attempt, which may take the timeout of a request. */
    Waiter newWaiter(LockName name, LockOptions options, Duration wait, Waiter.Origin origin, Runnable wakeUp) {
        Slot slot = Slot.first(name).withMode(options.mode());
        return new Waiter(
                slot, options, context.nanoTime(), wait.isZero() ? context.answerWithin() : wait, wakeUp, origin);
    }

    AcquireSteps newSteps(Waiter waiter, Duration wait, RequestSender sender) {
        if (wait.isZero()) {
            return new SingleAttempt(calls, sender, waiter);
        }
        return waiter.options().hasPermits()
                ? permitQueues.newCall(waiter, sender)
                : new AcquireLoop(calls, sender, context.eventPublisher(), waiter);
    }
}
