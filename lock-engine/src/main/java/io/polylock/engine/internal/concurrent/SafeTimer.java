// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;

/** The timer of any {@link LockClock}, with tasks that outlast a full heap and whose failure is only logged. Thread-safe. */
public record SafeTimer(LockClock.Workers workers) {

    /** Works like {@link LockClock.Workers#after}. If it throws, the task is not scheduled. */
    public LockClock.Scheduled after(Duration delay, Runnable action) {
        return workers.after(delay, () -> runSafely(action));
    }

    static void runSafely(Runnable action) {
        try {
            FullHeap.awaitRoom();
            FullHeap.repeat(action);
        } catch (Throwable e) {
            SafeLog.log(Level.WARNING, "a task of the timer failed", e);
        }
    }
}
