// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.queue;

import java.util.Collection;
import java.util.List;

/**
 * Notices that a queue has more calls than its lock can serve, and selects the calls that it postpones then. {@link WaitQueues} guards it.
 *
 * <p>Overtime is usually enough for a call whose turn comes at its deadline. It is not for a writer that must wait for readers, which would
 * leave and let further readers in, nor on a store whose answers take longer. In these cases a writer that has used half of its wait gives
 * way to one that has three quarters left.
 */
final class Overload {

    /** Fewer timeouts also happen in an ordinary queue. */
    private static final int LEAST_TIMEOUTS = 4;

    private long grants;
    private long timeouts;
    private int readers;
    private boolean isStoreSlow;
    private long lastSlowAnswer;

    /** Set by each grant and each late answer, because a postponement passes the whole queue. */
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

    /** The store counts as slow until it has been fast for a whole wait, because its answers vary. */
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
