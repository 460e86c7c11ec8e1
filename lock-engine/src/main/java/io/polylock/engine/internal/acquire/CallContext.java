// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.acquire;

import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lifecycle.ManagerLifecycle;
import io.polylock.engine.internal.queue.WaitQueues;

/** The parts of a manager that its acquire calls of all kinds share. */
public record CallContext(
        EngineContext engine,
        ManagerLifecycle lifecycle,
        WaitQueues waitQueues,
        FirstConnection firstConnection,
        AcquireAttempt attempt) {}
