// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.event;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockListener;
import io.polylock.internal.support.SafeLog;
import java.lang.System.Logger.Level;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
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

    @GuardedBy("this")
    private int waiting;

    @GuardedBy("this")
    private long dropped;

    /** @param thread runs its tasks in order, one at a time */
    public ListenerDispatcher(LockListener listener, Executor thread) {
        this.listener = listener;
        this.thread = thread;
    }

    public void dispatch(Consumer<LockListener> event) {
        if (!reservePlace()) {
            return;
        }
        try {
            thread.execute(() -> deliver(event));
        } catch (RejectedExecutionException managerClosed) {
            logDropped(freePlace());
        } catch (RuntimeException | Error noThread) {
            countDropped();
            logDropped(freePlace());
        }
    }

    /** Must be called after the thread has ended. */
    public void close() {
        logDropped(takeDropped());
    }

    private synchronized boolean reservePlace() {
        if (waiting >= CAPACITY) {
            dropped++;
            return false;
        }
        waiting++;
        return true;
    }

    private synchronized void countDropped() {
        dropped++;
    }

    private void deliver(Consumer<LockListener> event) {
        try {
            event.accept(listener);
        } catch (Throwable e) { // A listener in another JVM language may also throw checked exceptions.
            SafeLog.log(Level.WARNING, () -> "a listener failed: " + name(), e);
        } finally {
            logDropped(freePlace());
        }
    }

    /** Returns the number of dropped events when no event waits any more, and 0 until then. */
    private synchronized long freePlace() {
        waiting--;
        return waiting == 0 ? takeDropped() : 0;
    }

    private synchronized long takeDropped() {
        long count = dropped;
        dropped = 0;
        return count;
    }

    private void logDropped(long count) {
        if (count > 0) {
            SafeLog.log(
                    Level.WARNING,
                    () -> count + " events were dropped because more than " + CAPACITY
                            + " waited for a listener, or no thread could be started for it: " + name());
        }
    }

    private String name() {
        return listener.getClass().getName();
    }
}
