// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * Logs the warnings that an outage repeats for many locks. Thread-safe; the logger is called outside the monitor.
 *
 * <ol>
 *   <li>The first warning of a kind is logged at once. Further ones have the level DEBUG.
 *   <li>Every 10 s, a summary has the number of these and the last of them. After 10 s without one, the kind begins anew.
 *   <li>The recovery is logged when the store has answered since its last failure, and no kind is being summarized.
 * </ol>
 */
public final class WarningLog {

    private static final Duration INTERVAL = Duration.ofSeconds(10);

    private final String store;
    private final LockClock clock;
    private final LockClock.Workers workers;
    private final Executor summaries;

    @GuardedBy("this")
    private final Map<Object, Long> firstNanos = new HashMap<>();

    @GuardedBy("this")
    private final Map<Object, Repeats> repeated = new HashMap<>();

    private volatile Health health = Health.GOOD;

    private enum Health {
        GOOD,
        FAILING,
        RECOVERING
    }

    private record Repeats(int count, String last) {
        static final Repeats NONE = new Repeats(0, "");
    }

    /**
     * Starts no timer yet.
     *
     * @param store the subject of the line about the recovery
     * @param summaries logs the summaries, because a logger that blocks must not stop the timer
     */
    public WarningLog(String store, LockClock clock, LockClock.Workers workers, Executor summaries) {
        this.summaries = summaries;
        this.clock = clock;
        this.store = store;
        this.workers = workers;
    }

    /** Warnings of an equal kind share a summary. */
    public void warn(Object kind, String message) {
        SafeLog.log(isFirst(kind, message) ? Level.WARNING : Level.DEBUG, message);
    }

    /** Warns of a failure of the store, which a recovery follows. */
    public void failed(Object kind, String message) {
        health = Health.FAILING;
        warn(kind, message);
    }

    /** Adds the reason to the message, and logs the stack trace at DEBUG. */
    public void failed(Object kind, String message, Throwable failure) {
        failed(kind, SafeLog.withReason(message, failure));
        SafeLog.log(Level.DEBUG, message, failure);
    }

    /** Costs one read of a field while the store works. */
    public void answered() {
        if (health == Health.FAILING) {
            health = Health.RECOVERING;
            logRecovery();
        }
    }

    /** Logs the summaries that are not due yet. */
    public void flush() {
        List<Object> open;
        synchronized (this) {
            open = List.copyOf(repeated.keySet());
        }
        open.forEach(this::summarize);
    }

    /** A single warning needs no timer. */
    private synchronized boolean isFirst(Object kind, String message) {
        long now = clock.nanoTime();
        long untilSummary = firstNanos.getOrDefault(kind, now - INTERVAL.toNanos()) + INTERVAL.toNanos() - now;
        if (!repeated.containsKey(kind) && untilSummary > 0) {
            summarizeAfter(Duration.ofNanos(untilSummary), kind);
        }
        Repeats earlier = repeated.get(kind);
        if (earlier == null) {
            firstNanos.put(kind, now);
            return true;
        }
        repeated.put(kind, new Repeats(earlier.count + 1, message));
        return false;
    }

    private synchronized void summarizeAfter(Duration delay, Object kind) {
        try {
            workers.after(delay, () -> summaries.execute(() -> summarize(kind)));
            repeated.put(kind, Repeats.NONE);
        } catch (RuntimeException | OutOfMemoryError noThread) {
            repeated.remove(kind); // Without a timer no summary follows, so each warning is logged.
        }
    }

    private void summarize(Object kind) {
        Repeats repeats;
        synchronized (this) {
            repeats = repeated.getOrDefault(kind, Repeats.NONE);
            if (repeats.count == 0) {
                repeated.remove(kind);
            } else {
                summarizeAfter(INTERVAL, kind);
            }
        }
        if (repeats.count == 0) {
            logRecovery();
        } else {
            String others = " (and " + (repeats.count - 1) + " more like it within " + INTERVAL.toSeconds() + " s)";
            SafeLog.log(Level.WARNING, repeats.count == 1 ? repeats.last : repeats.last + others);
        }
    }

    private void logRecovery() {
        synchronized (this) {
            if (health != Health.RECOVERING || !repeated.isEmpty()) {
                return;
            }
            health = Health.GOOD;
        }
        SafeLog.log(Level.INFO, store + " answers again");
    }
}
