// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.event;

import io.polylock.LockListener;
import io.polylock.engine.internal.support.SafeLog;
import java.lang.System.Logger.Level;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Calls one listener on its own thread, with the events in order. Drops events while too many of them wait, and logs
 * their number. Thread-safe.
 */
public final class ListenerDispatcher {

    /** The number of events that may wait for the listener. */
    public static final int CAPACITY = 1_024;

    private final LockListener listener;
    private final Executor thread;
    private final AtomicInteger waiting = new AtomicInteger();
    private final AtomicLong dropped = new AtomicLong();

    /** @param thread runs its tasks in order, one at a time */
    public ListenerDispatcher(LockListener listener, Executor thread) {
        this.listener = listener;
        this.thread = thread;
    }

    public void dispatch(Consumer<LockListener> event) {
        if (waiting.getAndUpdate(count -> Math.min(count + 1, CAPACITY)) == CAPACITY) {
            dropped.incrementAndGet();
            return;
        }
        try {
            thread.execute(() -> deliver(event));
        } catch (RejectedExecutionException managerClosed) {
            freePlace();
        } catch (RuntimeException | Error noThread) {
            dropped.incrementAndGet();
            freePlace();
        }
    }

    /** Must be called after the thread has ended. */
    public void close() {
        logDropped();
    }

    private void deliver(Consumer<LockListener> event) {
        try {
            event.accept(listener);
        } catch (Throwable e) { // A listener in another JVM language may also throw checked exceptions.
            SafeLog.log(Level.WARNING, "a listener failed: " + name(), e);
        } finally {
            freePlace();
        }
    }

    /** Logs the dropped events only when no event waits any more. */
    private void freePlace() {
        if (waiting.decrementAndGet() == 0) {
            logDropped();
        }
    }

    private void logDropped() {
        long count = dropped.getAndSet(0);
        if (count > 0) {
            SafeLog.log(
                    Level.WARNING,
                    count + " events were dropped because more than " + CAPACITY
                            + " waited for a listener, or no thread could be started for it: " + name());
        }
    }

    private String name() {
        return listener.getClass().getName();
    }
}
