// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import java.util.Collection;
import java.util.List;

/**
 * Notices that a queue has more calls than its lock can serve, and selects the calls to postpone. {@link WaitQueues} guards it.
 *
 * <p>Under overload, a call reaches the front when its wait is nearly over. It then gets overtime, which is usually enough for one
 * request. Overtime is too short if the store is slow, or if a writer must wait for readers to finish. Every call at the front would
 * then time out. So a writer that has used half of its wait moves behind one that has three quarters left.
 */
final class Overload {

    /** The queue counts as overloaded after this many timeouts during one wait. Fewer also happen without overload. */
    private static final int LEAST_TIMEOUTS = 4;

    private long grants;
    private long timeouts;
    private int readers;
    private boolean isStoreSlow;
    private long lastSlowAnswer;

    /** Selecting the calls to postpone scans the queue, so it happens only once after each grant or late answer. */
    private boolean mayPostpone;

    void joined(Waiter waiter) {
        waiter.earlierGrants = grants;
        waiter.earlierTimeouts = timeouts;
        readers += waiter.slot().isRead() ? 1 : 0;
    }

    void left(Waiter waiter) {
        readers -= waiter.slot().isRead() ? 1 : 0;
    }

    void granted() {
        grants++;
        mayPostpone = true;
    }

    void timedOut() {
        timeouts++;
    }

    /** A wait has ended before the answer to its request or hand-over. */
    void answerCameLate(long now) {
        answerWasSlow(now);
        isStoreSlow = true;
        mayPostpone = true;
    }

    /** An answer has taken longer than the overtime. */
    void answerWasSlow(long now) {
        lastSlowAnswer = now;
    }

    /**
     * One fast answer does not show that a slow store has recovered. It counts as slow until no answer has been slow for the length of
     * a wait.
     */
    void answerWasFast(Waiter served, long now) {
        isStoreSlow &= now - lastSlowAnswer < served.waitNanos();
    }

    /** The number of calls that have got the lock while this one waited behind them. */
    long grantsAhead(Waiter waiter) {
        return grants - waiter.earlierGrants;
    }

    /** Returns whether the queue has served calls while this one waited, and has lost several others to their deadlines. */
    boolean affects(Waiter waiter) {
        return grantsAhead(waiter) > 0 && hasSeenTimeouts(waiter);
    }

    private boolean hasSeenTimeouts(Waiter waiter) {
        return timeouts - waiter.earlierTimeouts >= LEAST_TIMEOUTS;
    }

    /** Returns the calls that move to the end of the queue, now that a writer has become first. Calls with longer waits stay. */
    List<Waiter> callsToPostpone(Waiter writer, Collection<Waiter> waiters, long now) {
        long wait = writer.waitNanos();
        boolean needsMoreThanOvertime = isStoreSlow || readers > 0;
        if (!needsMoreThanOvertime
                || !mayPostpone
                || !hasSeenTimeouts(writer)
                || writer.remainingNanos(now) >= wait / 2) {
            return List.of();
        }
        mayPostpone = false;
        List<Waiter> passed = waiters.stream()
                .takeWhile(waiter -> waiter.slot().isRead() || waiter.remainingNanos(now) < wait / 4 * 3)
                .toList();
        boolean hasFreshWriter = passed.size() < waiters.size();
        return passed.stream()
                .filter(waiter -> hasFreshWriter && waiter.remainingNanos(now) < wait)
                .toList();
    }
}
