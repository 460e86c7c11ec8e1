// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lifecycle;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.queue.WaitQueues;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.engine.internal.support.Stripes;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Signals the next waiting manager if a lock is still free some time after a release, because the manager that the store has
 * signalled may be frozen. The releasing manager does this, so that waiting costs no further requests. Thread-safe.
 */
final class SignalFollowUp {

    private static final Duration DELAY = Duration.ofMillis(400);

    /** After these, each waiting manager has sent a safety poll. */
    private static final int MOST_ATTEMPTS = 15;

    private static final Duration TIME_AT_CLOSE = Duration.ofMillis(250);

    private final EngineContext context;

    private final Stripes<WaitQueues> waitQueues;
    private final Optional<ReleaseSignals> signals;

    @GuardedBy("this")
    private final Map<LockName, Planned> planned = new HashMap<>();

    @GuardedBy("this")
    private long lastId;

    private record Planned(long id, LockClock.Scheduled timer) {}

    SignalFollowUp(EngineContext context, Stripes<WaitQueues> waitQueues) {
        this.context = context;

        this.waitQueues = waitQueues;
        this.signals = context.feature(ReleaseSignals.class);
    }

    /** To be called after a release. Returns {@link ReleaseSignals#leftToOthers}. */
    Optional<Duration> released(LockName name) {
        try {
            Optional<Duration> leftToOthers =
                    signals.isPresent() ? signals.get().leftToOthers(name) : Optional.empty();
            if (leftToOthers.isPresent()) {
                plan(name, 1);
            }
            return leftToOthers;
        } catch (RuntimeException e) {
            SafeLog.log(Level.DEBUG, notSignalled(name), e); // the release has succeeded, and the lease must end
            return Optional.empty();
        }
    }

    /** Sends the planned signals now, because a process often ends right after its release. */
    void close() {
        List<LockName> names;
        synchronized (this) {
            names = List.copyOf(planned.keySet());
            planned.clear();
        }
        long end = context.nanoTime() + TIME_AT_CLOSE.toNanos();
        names.forEach(name -> passOn(name, end));
    }

    private void planAgain(LockName name, int lastAttempt) {
        if (lastAttempt < MOST_ATTEMPTS) {
            plan(name, lastAttempt + 1);
        }
    }

    private synchronized void plan(LockName name, int attempt) {
        long id = ++lastId;
        try {
            LockClock.Scheduled timer =
                    FullHeap.get(() -> context.timer().after(DELAY, () -> start(name, id, attempt)));
            Optional.ofNullable(planned.put(name, new Planned(id, timer)))
                    .ifPresent(earlier -> earlier.timer().cancel());
        } catch (RuntimeException | Error noTimer) {
            SafeLog.log(Level.DEBUG, notSignalled(name), noTimer);
        }
    }

    /** Sends nothing while calls of this manager wait for the lock, because they ask for it themselves unless they give up. */
    private void start(LockName name, long id, int attempt) {
        long end = context.nanoTime() + context.answerWithin().toNanos();
        if (!takePlanned(name, id) || waitQueues.of(name).isHeldByThisManager(name)) {
            return;
        }
        if (!waitQueues.of(name).isUnused(name)) {
            planAgain(name, attempt);
            return;
        }
        Runnable signal = () -> {
            if (passOn(name, end)) {
                planAgain(name, attempt);
            }
        };
        BestEffort.isolate(
                Level.DEBUG,
                notSignalled(name),
                () -> context.subscriptionPool().execute(signal));
    }

    private synchronized boolean takePlanned(LockName name, long id) {
        Planned current = planned.get(name);
        return current != null && current.id() == id && planned.remove(name, current);
    }

    private boolean passOn(LockName name, long endNanos) {
        long left = endNanos - context.nanoTime();
        try {
            return left > 0 && signals.orElseThrow().passOn(name, Duration.ofNanos(left));
        } catch (RuntimeException e) {
            SafeLog.log(Level.DEBUG, notSignalled(name), e);
            return false;
        }
    }

    private static String notSignalled(LockName name) {
        return "the release of lock '" + name + "' was not signalled again; the waiting managers poll it";
    }
}
