// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.acquire;

import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lifecycle.ManagerLifecycle;
import io.polylock.engine.internal.queue.WaitQueues;
import io.polylock.engine.internal.support.Stripes;
import io.polylock.spi.LockName;

/** The parts of a manager that its acquire calls of all kinds share. */
public record CallContext(
        EngineContext engine,
        ManagerLifecycle lifecycle,
        Stripes<WaitQueues> allWaitQueues,
        FirstConnection firstConnection,
        AcquireAttempt attempt) {

    /** Returns the queues that include the one of this name in the store. */
    public WaitQueues waitQueues(LockName storedName) {
        return allWaitQueues.of(storedName);
    }
}
