// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.LockEvent.WokenBy;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.lease.HandoverSeries;
import io.polylock.internal.Checks;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides whether this manager goes on after a release, or pauses so that others get the lock. It writes the result into the
 * {@link HeadSchedule}. {@link WaitQueues} guards it.
 *
 * <ol>
 *   <li>After a series of hand-overs, and after any release while other managers wait, the queue pauses for them. {@link Turns} selects
 *       the length.
 *   <li>After another program has held the lock, each pause also leaves time for its polls.
 *   <li>A release signal ends the pause for managers.
 * </ol>
 */
final class TurnPauses {

    /** Without release signals, a series of hand-overs lasts this many times longer than the pause after it. */
    private static final int SERIES_PER_PAUSE = 5;

    private final EngineSettings engineSettings;
    private final Turns turns;
    private final SubscriptionState subscription;
    private final HeadSchedule schedule;
    private HandoverSeries handoverSeries = HandoverSeries.NONE;
    private boolean signalledSinceRelease;

    /** Another program has held the lock. Until this time, its instances are assumed to poll for it. */
    private long foreignPollsUntil;

    /** The length of this manager's last turn: from the request that got the lock to the release after its last hand-over. */
    private long lastTurnNanos;

    TurnPauses(EngineSettings engineSettings, Turns turns, SubscriptionState subscription, HeadSchedule schedule) {
        this.engineSettings = engineSettings;
        this.turns = turns;
        this.subscription = subscription;
        this.schedule = schedule;
        this.foreignPollsUntil = schedule.requestStart();
    }

    /** The series that the next grant continues. */
    HandoverSeries handoverSeries() {
        return handoverSeries;
    }

    /** The request was contended or has failed. Must precede {@link HeadSchedule#notGranted}, which replaces the reason of the request. */
    void notGranted(AttemptResult result, long now) {
        if (!(result instanceof AttemptResult.Contended answer)) {
            turns.pauseEnded();
            return;
        }
        if (answer.obstacle() == AttemptResult.Obstacle.FOREIGN_OWNER) {
            foreignPollsUntil =
                    now + engineSettings.handovers().shortPausePeriod().toNanos();
        }
        if (schedule.reason() == WokenBy.SIGNAL) {
            // This manager has paused for the other program and lost the lock. Further pauses would lose it to each
            // manager with shorter ones.
            lastTurnNanos = 0;
        }
        turns.otherManagerSeen();
        turns.pauseUsed();
        handoverSeries = HandoverSeries.NONE;
    }

    /** A lease of this manager holds the lock. */
    void heldByThisManager(long now) {
        turns.acquired(now);
        signalledSinceRelease = false;
    }

    /** Returns whether this manager takes turns with others, and has a subscription for that or is getting one. */
    boolean takesTurns() {
        return turns.isShared() && (subscription.hasSignals() || subscription.isRequested());
    }

    /** This manager is about to release the lock. The signals so far were meant for earlier releases. */
    void releaseStarts(long now) {
        lastTurnNanos = now - schedule.requestStart();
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
        schedule.released();
        if (subscription.hasSignals() && signalledSinceRelease) {
            requestAfterSignal(now); // the other managers have had their turns already
        } else if (turns.assumesDeadManager() && ended.mayContinue(now, engineSettings)) {
            continueSeries(ended, now);
        } else {
            pauseForWaitingManager(timeToAsk, now);
        }
    }

    private void continueSeries(HandoverSeries series, long now) {
        handoverSeries = series.next(now);
        schedule.requestAfterRelease(now, WokenBy.LOCAL_RELEASE);
    }

    /**
     * Pauses for the turn of another manager. With a subscription, the next release signal ends the pause, so it can be long. Without
     * one, or if that manager seems dead, the pause is short.
     */
    private void pauseForWaitingManager(Duration timeToAsk, long now) {
        Turns.Pause pause =
                subscription.hasSignals() && !turns.assumesDeadManager() ? Turns.Pause.LONG : Turns.Pause.SHORT;
        long longest = engineSettings.handovers().pauseForNotifiedManager().toNanos();
        long nanos = pause == Turns.Pause.LONG ? longest : Math.min(Checks.saturatedNanos(timeToAsk), longest);
        turns.pauseStarted(pause, now);
        schedule.pauseUntil(now + nanos + nanosForForeignPolls(now), WokenBy.LOCAL_RELEASE);
        if (!subscription.hasSignals()) {
            schedule.ignoreSignals();
        }
        subscription.need();
    }

    /**
     * A lease of this manager ended without a hand-over, and the store has not reported that another manager waits.
     *
     * @param ended the series of hand-overs that the lease belonged to
     */
    void leaseEnded(HandoverSeries ended, Optional<ReleaseOutcome> outcome, long now) {
        turns.releasedWithoutOthers();
        schedule.endPause();
        if (ended.mayContinue(now, engineSettings)) {
            continueSeries(ended, now);
            return;
        }
        handoverSeries = HandoverSeries.NONE;
        if (nanosForForeignPolls(now) > 0) {
            pauseForForeignPolls(now);
        } else if (schedule.reason() == WokenBy.SIGNAL) {
            // The store signalled the release to this manager, so no other manager waits.
            schedule.requestAt(now, WokenBy.SIGNAL);
        } else if (subscription.hasSignals() || subscription.isUnused()) {
            pauseForOtherManagers(outcome, now);
        } else {
            pauseForPollingManagers(ended, now);
        }
        subscription.need();
    }

    /**
     * Leaves the lock to other managers. The pause is long if the store has notified one of them, and short if notified
     * managers did not ask recently. A constant pause would either starve a slow manager or slow down one that is alone.
     */
    private void pauseForOtherManagers(Optional<ReleaseOutcome> outcome, long now) {
        boolean storeHasNotified = subscription.hasSignals() && outcome.equals(Optional.of(ReleaseOutcome.RELEASED));
        EngineSettings.Handovers handovers = engineSettings.handovers();
        if (storeHasNotified && !turns.assumesDeadManager()) {
            turns.pauseStarted(Turns.Pause.LONG, now);
            schedule.pauseUntil(now + handovers.pauseForNotifiedManager().toNanos(), WokenBy.LOCAL_RELEASE);
        } else {
            turns.pauseStarted(Turns.Pause.NONE, now);
            schedule.requestAt(now + handovers.pause().toNanos(), WokenBy.LOCAL_RELEASE);
        }
    }

    /** Leaves the lock to managers that poll. They poll less often if leases last longer, so the pause grows with the series. */
    private void pauseForPollingManagers(HandoverSeries ended, long now) {
        EngineSettings.Handovers handovers = engineSettings.handovers();
        long pause = Math.min(
                (now - ended.startNanos()) / SERIES_PER_PAUSE,
                handovers.pauseForNotifiedManager().toNanos());
        schedule.pauseUntil(now + Math.max(pause, handovers.pause().toNanos()), WokenBy.LOCAL_RELEASE);
    }

    /** Another program gets no signal, and finds the lock only if the managers leave it free for a part of the time. */
    private void pauseForForeignPolls(long now) {
        schedule.pauseUntil(now + nanosForForeignPolls(now), WokenBy.SIGNAL);
    }

    /**
     * Returns how long the lock stays free for another program that polls. The time must end before an empty queue is removed, because
     * a new queue would not know of the pause.
     */
    private long nanosForForeignPolls(long now) {
        return foreignPollsUntil - now > 0
                ? Math.min(lastTurnNanos / SERIES_PER_PAUSE, HeadSchedule.KEPT_EMPTY.toNanos() / 2)
                : 0;
    }

    /** The store signalled a release. */
    void signalled(long now) {
        if (!schedule.ignoresSignals()) {
            turns.pauseUsed();
            requestAfterSignal(now);
            if (nanosForForeignPolls(now) > 0) {
                pauseForForeignPolls(now);
            }
        }
    }

    private void requestAfterSignal(long time) {
        signalledSinceRelease = true;
        schedule.requestAfterRelease(time, WokenBy.SIGNAL);
    }

    /**
     * A release signal has arrived although this manager holds the lock, so it is probably an old one. The queue delays its request,
     * because a request in flight would prevent the next hand-over.
     */
    void signalledWhileHeldByThisManager(long now) {
        requestAfterSignal(now + engineSettings.handovers().pause().toNanos());
    }
}
