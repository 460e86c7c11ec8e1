// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.LockEvent.WokenBy;
import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when the first waiter of a queue sends the next acquire request. {@link WaitQueues} guards it.
 *
 * <ol>
 *   <li>The first request is due at once. So is the next one after a release signal, and after a release by this
 *       manager.
 *   <li>While another manager holds the lock, a request is due after a poll interval, or at the end of the holder's TTL
 *       if that is earlier. {@link PollInterval} adapts the interval. Once the store sends release signals, it is the
 *       longer interval of safety polls.
 *   <li>While this manager holds the lock, only safety polls are due, because the end of its lease needs no request to
 *       be noticed.
 *   <li>After a turn of this manager, {@link TurnPauses} sets the time, so that other managers and programs can acquire the lock.
 *   <li>After a reader of this manager was granted, a request is due at once. A writer that waits for readers asks every second.
 * </ol>
 */
final class HeadSchedule {

    private static final long AFTER_TTL_NANOS = Duration.ofMillis(1).toNanos();

    /** The longest time for which a queue stays without a waiter. */
    static final Duration KEPT_EMPTY = Duration.ofMillis(100);

    /**
     * A call with less wait left than this skips the pause for other managers, because its request could not be answered in time
     * afterwards.
     */
    private static final long SHORT_WAIT_NANOS = Duration.ofMillis(100).toNanos();

    /** The longest poll interval behind a holder of another program. Such programs usually poll as often. */
    private static final Duration BEHIND_FOREIGN_HOLDER = Duration.ofMillis(100);

    private final LockClock clock;
    private final EngineSettings.Polling polling;
    private final PollInterval pollInterval;
    private final SubscriptionState subscription;
    private long nextRequest;
    private WokenBy reason = WokenBy.FIRST_ASK;
    private long requestStart;
    private long roundTripNanos;
    private long signalsTrustedUntil;
    private boolean heldByOtherManager;
    private boolean answerOutdated;
    private boolean awaitsOtherManager;

    /**
     * True during a pause that began without a subscription. A new subscription reports at once that the lock is free, and following
     * that signal would take the lock from the manager whose turn it is.
     */
    private boolean ignoresSignals;

    HeadSchedule(EngineSettings.Polling polling, SubscriptionState subscription, LockClock clock) {
        this.clock = clock;
        this.polling = polling;
        this.nextRequest = clock.nanoTime();
        this.requestStart = nextRequest;
        this.signalsTrustedUntil = nextRequest;
        this.pollInterval = new PollInterval(polling);
        this.subscription = subscription;
    }

    long nanosUntilNextRequest(long now) {
        return nextRequest - now;
    }

    /** The reason for the next request, or for the one in flight. */
    WokenBy reason() {
        return reason;
    }

    long requestStart() {
        return requestStart;
    }

    /** Returns whether a release is the reason for the next request. */
    boolean followsRelease() {
        return reason == WokenBy.SIGNAL || reason == WokenBy.LOCAL_RELEASE;
    }

    /** Starts a request. */
    void startRequest(long now) {
        requestStart = now;
        answerOutdated = false;
        ignoresSignals = false;
    }

    /**
     * Starts a needed subscription before the first request of a new call. A manager that always finds the lock free between the turns
     * of others would otherwise never subscribe, and would keep overtaking them.
     */
    boolean startSubscriptionForNextTurn() {
        return reason == WokenBy.FIRST_ASK && subscription.start();
    }

    void requestNow(long now) {
        requestAt(now, WokenBy.POLL);
    }

    /**
     * A call has joined the empty queue. If the queue is pausing for another manager, the call waits for the end of that pause, unless
     * its own wait is short.
     */
    void newCall(long remainingNanos, long now) {
        if (nanosUntilNextRequest(now) <= 0 || remainingNanos < SHORT_WAIT_NANOS) {
            awaitsOtherManager = false;
            requestAt(now, WokenBy.FIRST_ASK);
        }
    }

    /**
     * Returns how long the queue is kept without waiters. If it has received a release signal, it is removed at once, so that the
     * backend passes the signal to another manager.
     */
    Duration timeToStayEmpty() {
        return reason == WokenBy.SIGNAL ? Duration.ZERO : KEPT_EMPTY;
    }

    /** Returns whether this manager is pausing so that another one can take the lock. */
    boolean awaitsOtherManager() {
        return awaitsOtherManager;
    }

    boolean isHeldElsewhere() {
        return heldByOtherManager || awaitsOtherManager;
    }

    /** A wait is about to end, so the queue asks a last time. It skips that if it receives signals and has asked very recently. */
    void askOnceMore(long now) {
        if (!subscription.hasSignals() || now - requestStart > SHORT_WAIT_NANOS) {
            askAgain(now);
        }
    }

    /**
     * Makes a request due now if another manager may have released the lock. A queue that receives signals only guards against a late
     * one, so it does this at most once in the longest poll interval.
     */
    void askAgain(long now) {
        boolean trustsSignals = subscription.hasSignals() && !awaitsOtherManager && now - signalsTrustedUntil < 0;
        if (isHeldElsewhere() && !trustsSignals) {
            signalsTrustedUntil = now + polling.max().toNanos();
            requestNow(now);
        }
    }

    /** The time that the last contended answer took. */
    long roundTripNanos() {
        return roundTripNanos;
    }

    /** The request was contended or has failed. */
    void notGranted(AttemptResult result, long now) {
        awaitsOtherManager = false;
        if (result instanceof AttemptResult.Contended answer) {
            contended(answer, now);
        } else {
            requestAt(now + withJitter(pollInterval.next()), WokenBy.POLL);
        }
        if (answerOutdated) {
            // The lock was released while the request was in flight, so it may be free by now.
            requestAt(now, WokenBy.SIGNAL);
        }
    }

    private void contended(AttemptResult.Contended answer, long now) {
        Optional<Duration> holderTtl = answer.freeIn();
        roundTripNanos = now - requestStart;
        heldByOtherManager = true;
        subscription.need();
        holderTtl.ifPresent(ttl -> pollInterval.holderSeen(ttl, requestStart, now));
        // An unanswered request of this manager may be the holder. No signal will settle that, so the queue keeps
        // polling.
        boolean awaitsSignal = subscription.hasSignals() && answer.obstacle() != AttemptResult.Obstacle.OWN_REQUEST;
        Duration interval = answer.obstacle() == AttemptResult.Obstacle.FOREIGN_OWNER
                ? Durations.min(pollInterval.next(), BEHIND_FOREIGN_HOLDER)
                : awaitsSignal ? polling.safety() : pollInterval.next();
        long pause = withJitter(interval);
        long ttl = pollInterval.nanosUntilExpiry(holderTtl);
        if (ttl < pause) {
            requestAt(now + Math.min(pause, ttl + AFTER_TTL_NANOS), WokenBy.HOLDER_EXPIRY);
        } else {
            requestAt(now + pause, WokenBy.POLL);
        }
    }

    /**
     * Makes the next request due within this time. A writer that waits for readers needs that to renew its mark, which holds back new
     * readers.
     */
    void askAgainWithin(long nanos, long now) {
        if (nanos + AFTER_TTL_NANOS < nanosUntilNextRequest(now)) {
            requestAt(now + nanos + AFTER_TTL_NANOS, WokenBy.POLL);
        }
    }

    /**
     * A reader of this manager has got the lock, so the next waiter asks at once: a reader can join the group, and a writer must start
     * to hold back new readers.
     */
    void readerGranted(long now) {
        awaitsOtherManager = false;
        pollInterval.reset();
        requestAt(now, reason);
    }

    /** A reader of this manager has ended, and no signal will report that. The first waiter therefore asks at once. */
    void readerEnded(long now) {
        answerOutdated = true;
        requestAt(now, WokenBy.LOCAL_RELEASE);
    }

    /** A lease of this manager holds the lock. */
    void heldByThisManager(long now) {
        awaitsOtherManager = false;
        heldByOtherManager = false;
        pollInterval.reset();
        requestAt(now + withJitter(polling.safety()), WokenBy.POLL);
    }

    /**
     * The store has confirmed the subscription. A release before that was not signalled, so another request has to find
     * it.
     */
    void subscribed(long now) {
        answerOutdated = true;
        if (heldByOtherManager) {
            requestAt(now, reason);
        }
    }

    /** This manager has released the lock, so the answer to a request in flight is outdated. */
    void released() {
        heldByOtherManager = false;
        answerOutdated = true;
    }

    /** Ends a pause, and makes a request due because the lock may be free. */
    void requestAfterRelease(long time, WokenBy why) {
        endPause();
        answerOutdated = true;
        requestAt(time, why);
    }

    /** Leaves the lock to others until this time. */
    void pauseUntil(long time, WokenBy why) {
        awaitsOtherManager = true;
        requestAt(time, why);
    }

    void endPause() {
        awaitsOtherManager = false;
    }

    /** Lasts until the next request starts or gets another time. */
    void ignoreSignals() {
        ignoresSignals = true;
    }

    boolean ignoresSignals() {
        return ignoresSignals;
    }

    void requestAt(long time, WokenBy why) {
        ignoresSignals = false;
        nextRequest = time;
        reason = why;
    }

    private long withJitter(Duration pause) {
        double jitter = 1 + (clock.random().nextDouble() * 2 - 1) * polling.jitter();
        return (long) (pause.toNanos() * jitter);
    }
}
