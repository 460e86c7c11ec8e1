// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.queue;

import io.polylock.LockEvent.WokenBy;
import io.polylock.ReleaseOutcome;
import io.polylock.internal.common.Checks;
import io.polylock.internal.common.Durations;
import io.polylock.internal.common.EngineSettings;
import io.polylock.internal.lease.HandoverSeries;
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
 *   <li>After a series of hand-overs, and after any release while other managers wait, the next request is due after a
 *       pause, so that they can acquire the lock. {@link Turns} selects its length.
 *   <li>After a reader of this manager was granted, a request is due at once. A writer that waits for readers asks every second.
 * </ol>
 */
final class HeadSchedule {

    private static final long AFTER_TTL_NANOS = Duration.ofMillis(1).toNanos();

    /** Without release signals, a series of hand-overs lasts this many times longer than the pause after it. */
    private static final int SERIES_PER_PAUSE = 5;

    /** The longest time for which a queue stays without a waiter. */
    private static final Duration KEPT_EMPTY = Duration.ofMillis(100);

    /**
     * A call with less wait left than this skips the pause for other managers, because its request could not be answered in time
     * afterwards.
     */
    private static final long SHORT_WAIT_NANOS = Duration.ofMillis(100).toNanos();

    /** The longest poll interval behind a holder of another program. Such programs usually poll as often. */
    private static final Duration BEHIND_FOREIGN_HOLDER = Duration.ofMillis(100);

    enum Signals {
        /** The store has no release signals or refuses the subscription. */
        UNAVAILABLE,
        /** There is no subscription, and none was needed so far. */
        UNUSED,
        /** The last subscription failed. */
        FAILED,
        /** The lock is contended, so the first waiter subscribes before it pauses. */
        NEEDED,
        /** The request to subscribe is in flight. */
        REQUESTED,
        /** The store has confirmed the subscription. */
        CONFIRMED
    }

    private final LockClock clock;
    private final EngineSettings engineSettings;
    private final EngineSettings.Polling polling;
    private final PollInterval pollInterval;
    private final Turns turns;
    private long nextRequest;
    private WokenBy reason = WokenBy.FIRST_ASK;
    private long requestStart;
    private long roundTripNanos;
    private long signalsTrustedUntil;
    private Signals signals = Signals.UNUSED;
    private boolean heldByOtherManager;
    private boolean answerOutdated;
    private HandoverSeries handoverSeries = HandoverSeries.NONE;

    private boolean awaitsOtherManager;
    private boolean signalledSinceRelease;

    /**
     * True during a pause that began without a subscription. A new subscription reports at once that the lock is free, and following
     * that signal would take the lock from the manager whose turn it is.
     */
    private boolean ignoresSignals;

    /** Another program has held the lock. Until this time, its instances are assumed to poll for it. */
    private long foreignPollsUntil;

    /** The length of this manager's last turn: from the request that got the lock to the release after its last hand-over. */
    private long lastTurnNanos;

    HeadSchedule(EngineSettings engineSettings, Turns turns, LockClock clock) {
        this.clock = clock;
        this.engineSettings = engineSettings;
        this.polling = engineSettings.polling();
        this.nextRequest = clock.nanoTime();
        this.requestStart = nextRequest;
        this.signalsTrustedUntil = nextRequest;
        this.foreignPollsUntil = nextRequest;
        this.pollInterval = new PollInterval(polling);
        this.turns = turns;
    }

    long nanosUntilNextRequest(long now) {
        return nextRequest - now;
    }

    /** Returns whether a release is the reason for the next request. */
    boolean followsRelease() {
        return reason == WokenBy.SIGNAL || reason == WokenBy.LOCAL_RELEASE;
    }

    /** Starts a request. */
    AttemptContext startRequest(Recipient recipient, long now) {
        requestStart = now;
        answerOutdated = false;
        ignoresSignals = false;
        return new AttemptContext(recipient, reason, handoverSeries);
    }

    /** Starts a subscription if one is needed. Returns false if not. */
    boolean startSubscription() {
        if (signals != Signals.NEEDED) {
            return false;
        }
        signals = Signals.REQUESTED;
        return true;
    }

    /**
     * Starts a needed subscription before the first request of a new call. A manager that always finds the lock free between the turns
     * of others would otherwise never subscribe, and would keep overtaking them.
     */
    boolean startSubscriptionForNextTurn() {
        return reason == WokenBy.FIRST_ASK && startSubscription();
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

    /** Returns whether the store reports the next release, so that a request before it is useless. */
    boolean hasSignals() {
        return signals == Signals.CONFIRMED;
    }

    /** Returns whether this manager is pausing so that another one can take the lock. */
    boolean awaitsOtherManager() {
        return awaitsOtherManager;
    }

    /** Returns whether this manager takes turns with others, and has a subscription for that or is getting one. */
    boolean takesTurns() {
        return turns.isShared() && (hasSignals() || signals == Signals.REQUESTED);
    }

    boolean isHeldElsewhere() {
        return heldByOtherManager || awaitsOtherManager;
    }

    /** A wait is about to end, so the queue asks a last time. It skips that if it receives signals and has asked very recently. */
    void askOnceMore(long now) {
        if (!hasSignals() || now - requestStart > SHORT_WAIT_NANOS) {
            askAgain(now);
        }
    }

    /**
     * Makes a request due now if another manager may have released the lock. A queue that receives signals only guards against a late
     * one, so it does this at most once in the longest poll interval.
     */
    void askAgain(long now) {
        boolean trustsSignals = hasSignals() && !awaitsOtherManager && now - signalsTrustedUntil < 0;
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
            turns.pauseEnded();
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
        if (answer.obstacle() == AttemptResult.Obstacle.FOREIGN_OWNER) {
            foreignPollsUntil =
                    now + engineSettings.handovers().shortPausePeriod().toNanos();
        }
        if (reason == WokenBy.SIGNAL) {
            // This manager has paused for the other program and lost the lock. Further pauses would lose it to each
            // manager with shorter ones.
            lastTurnNanos = 0;
        }
        heldByOtherManager = true;
        turns.otherManagerSeen();
        turns.pauseUsed();
        handoverSeries = HandoverSeries.NONE;
        subscribeIfNeeded();
        holderTtl.ifPresent(ttl -> pollInterval.holderSeen(ttl, requestStart, now));
        // An unanswered request of this manager may be the holder. No signal will settle that, so the queue keeps
        // polling.
        boolean awaitsSignal = hasSignals() && answer.obstacle() != AttemptResult.Obstacle.OWN_REQUEST;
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
        turns.pauseEnded();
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
        turns.acquired(now);
        signalledSinceRelease = false;
        awaitsOtherManager = false;
        heldByOtherManager = false;
        pollInterval.reset();
        requestAt(now + withJitter(polling.safety()), WokenBy.POLL);
    }

    /** This manager is about to release the lock. The signals so far were meant for earlier releases. */
    void releaseStarts(long now) {
        lastTurnNanos = now - requestStart;
        signalledSinceRelease = false;
    }

    /**
     * This manager has released the lock, and the store has reported that another manager waits. The queue usually pauses for that
     * one.
     *
     * @param ended the series of hand-overs of the lease; it continues without a pause if the other manager seems dead
     * @param timeToAsk the time that the other manager usually needs to send its request
     */
    void leftToOthers(HandoverSeries ended, Duration timeToAsk, long now) {
        turns.otherManagerSeen();
        handoverSeries = HandoverSeries.NONE;
        heldByOtherManager = false;
        answerOutdated = true;
        if (hasSignals() && signalledSinceRelease) {
            requestAfterSignal(now); // the other managers have had their turns already
        } else if (turns.assumesDeadManager() && ended.mayContinue(now, engineSettings)) {
            continueSeries(ended, now);
        } else {
            pauseForWaitingManager(timeToAsk, now);
        }
    }

    private void continueSeries(HandoverSeries series, long now) {
        awaitsOtherManager = false;
        handoverSeries = series.next(now);
        answerOutdated = true;
        requestAt(now, WokenBy.LOCAL_RELEASE);
    }

    /**
     * Pauses for the turn of another manager. With a subscription, the next release signal ends the pause, so it can be long. Without
     * one, or if that manager seems dead, the pause is short.
     */
    private void pauseForWaitingManager(Duration timeToAsk, long now) {
        Turns.Pause pause = hasSignals() && !turns.assumesDeadManager() ? Turns.Pause.LONG : Turns.Pause.SHORT;
        long longest = engineSettings.handovers().pauseForNotifiedManager().toNanos();
        long nanos = pause == Turns.Pause.LONG ? longest : Math.min(Checks.saturatedNanos(timeToAsk), longest);
        turns.pauseStarted(pause, now);
        awaitsOtherManager = true;
        requestAt(now + nanos + nanosForForeignPolls(now), WokenBy.LOCAL_RELEASE);
        ignoresSignals = !hasSignals();
        subscribeIfNeeded();
    }

    /**
     * A lease of this manager ended without a hand-over, and the store has not reported that another manager waits.
     *
     * @param ended the series of hand-overs that the lease belonged to
     */
    void leaseEnded(HandoverSeries ended, Optional<ReleaseOutcome> outcome, long now) {
        turns.releasedWithoutOthers();
        awaitsOtherManager = false;
        if (ended.mayContinue(now, engineSettings)) {
            continueSeries(ended, now);
            return;
        }
        handoverSeries = HandoverSeries.NONE;
        if (nanosForForeignPolls(now) > 0) {
            pauseForForeignPolls(now);
        } else if (reason == WokenBy.SIGNAL) {
            // The store signalled the release to this manager, so no other manager waits.
            requestAt(now, WokenBy.SIGNAL);
        } else if (hasSignals() || signals == Signals.UNUSED) {
            pauseForOtherManagers(outcome, now);
        } else {
            pauseForPollingManagers(ended, now);
        }
        subscribeIfNeeded();
    }

    /**
     * Leaves the lock to other managers. The pause is long if the store has notified one of them, and short if notified
     * managers did not ask recently. A constant pause would either starve a slow manager or slow down one that is alone.
     */
    private void pauseForOtherManagers(Optional<ReleaseOutcome> outcome, long now) {
        boolean storeHasNotified = hasSignals() && outcome.equals(Optional.of(ReleaseOutcome.RELEASED));
        awaitsOtherManager = storeHasNotified && !turns.assumesDeadManager();
        turns.pauseStarted(awaitsOtherManager ? Turns.Pause.LONG : Turns.Pause.NONE, now);
        Duration pause = awaitsOtherManager
                ? engineSettings.handovers().pauseForNotifiedManager()
                : engineSettings.handovers().pause();
        requestAt(now + pause.toNanos(), WokenBy.LOCAL_RELEASE);
    }

    /** Leaves the lock to managers that poll. They poll less often if leases last longer, so the pause grows with the series. */
    private void pauseForPollingManagers(HandoverSeries ended, long now) {
        EngineSettings.Handovers handovers = engineSettings.handovers();
        long pause = Math.min(
                (now - ended.startNanos()) / SERIES_PER_PAUSE,
                handovers.pauseForNotifiedManager().toNanos());
        awaitsOtherManager = true;
        requestAt(now + Math.max(pause, handovers.pause().toNanos()), WokenBy.LOCAL_RELEASE);
    }

    /** Another program gets no signal, and finds the lock only if the managers leave it free for a part of the time. */
    private void pauseForForeignPolls(long now) {
        awaitsOtherManager = true;
        requestAt(now + nanosForForeignPolls(now), WokenBy.SIGNAL);
    }

    /**
     * Returns how long the lock stays free for another program that polls. The time must end before an empty queue is removed, because
     * a new queue would not know of the pause.
     */
    private long nanosForForeignPolls(long now) {
        return foreignPollsUntil - now > 0 ? Math.min(lastTurnNanos / SERIES_PER_PAUSE, KEPT_EMPTY.toNanos() / 2) : 0;
    }

    /** The store signalled a release. */
    void signalled(long now) {
        if (!ignoresSignals) {
            turns.pauseUsed();
            requestAfterSignal(now);
            if (nanosForForeignPolls(now) > 0) {
                pauseForForeignPolls(now);
            }
        }
    }

    private void requestAfterSignal(long time) {
        awaitsOtherManager = false;
        answerOutdated = true;
        signalledSinceRelease = true;
        requestAt(time, WokenBy.SIGNAL);
    }

    /**
     * A release signal has arrived although this manager holds the lock, so it is probably an old one. The queue delays its request,
     * because a request in flight would prevent the next hand-over.
     */
    void signalledWhileHeldByThisManager(long now) {
        requestAfterSignal(now + engineSettings.handovers().pause().toNanos());
    }

    /**
     * The store has confirmed the subscription. A release before that was not signalled, so another request has to find
     * it.
     */
    void subscribed(long now) {
        signals = Signals.CONFIRMED;
        answerOutdated = true;
        if (heldByOtherManager) {
            requestAt(now, reason);
        }
    }

    /** There is no subscription. If it has only failed, the next contended answer starts another one. */
    void notSubscribed(Signals why) {
        signals = why;
    }

    private void subscribeIfNeeded() {
        if (signals == Signals.UNUSED || signals == Signals.FAILED) {
            signals = Signals.NEEDED;
        }
    }

    private void requestAt(long time, WokenBy why) {
        ignoresSignals = false;
        nextRequest = time;
        reason = why;
    }

    private long withJitter(Duration pause) {
        double jitter = 1 + (clock.random().nextDouble() * 2 - 1) * polling.jitter();
        return (long) (pause.toNanos() * jitter);
    }
}
