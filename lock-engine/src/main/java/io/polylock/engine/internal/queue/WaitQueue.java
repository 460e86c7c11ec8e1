// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.LockTimeoutException;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.Overtime;
import io.polylock.engine.internal.lease.HandoverSeries;
import io.polylock.engine.internal.queue.Waiter.State;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The waiters of one manager for one lock, in the order in which their calls began. The first one sends the requests for all of
 * them, except for the readers that {@link ReaderAdmission} admits. {@link WaitQueues} guards it.
 */
public final class WaitQueue {

    /** A waiting writer holds back readers for this time, and asks again after half of it. */
    private static final long HOLD_BACK_NANOS = Duration.ofSeconds(2).toNanos();

    /** While other managers wait, further hand-overs go only to calls that have waited since before the series. */
    private static final int HANDOVERS_WHILE_OTHERS_WAIT = 3;

    final LockName name;
    final SubscriptionState subscriptionState = new SubscriptionState();
    final HeadSchedule headSchedule;
    final TurnPauses pauses;
    final TimeoutReason timeoutReason = new TimeoutReason();

    private final EngineSettings engineSettings;
    private final Overtime overtime;
    private final NavigableSet<Waiter> waiters = new TreeSet<>(Waiter.ORDER);
    private final Turns turns;
    private final ReaderAdmission readers = new ReaderAdmission();
    private final Overload overload = new Overload();
    private Optional<Waiter> asking = Optional.empty();
    private Optional<Subscription> subscription = Optional.empty();
    private Optional<LockClock.Scheduled> plannedRemoval = Optional.empty();

    /** The start of the last request or hand-over for the first waiter. */
    private long requestStartNanos;

    WaitQueue(LockName name, EngineSettings engineSettings, Overtime overtime, Turns turns, LockClock clock) {
        this.name = name;
        this.engineSettings = engineSettings;
        this.overtime = overtime;
        this.turns = turns;
        this.headSchedule = new HeadSchedule(engineSettings.polling(), subscriptionState, clock);
        this.pauses = new TurnPauses(engineSettings, turns, subscriptionState, headSchedule);
    }

    /**
     * Adds a waiter by the start of its call. An {@code acquireAll} that has waited for another lock therefore passes younger calls.
     * It stays behind those at the front that are already being served or are timing out.
     */
    void add(Waiter waiter, long now) {
        if (waiters.higher(waiter) != null) {
            waiters.stream()
                    .takeWhile(other -> other.hasAsked
                            || other.state != State.QUEUED
                            || readers.isAdmitted(other)
                            || other.remainingNanos(now) <= 0)
                    .forEach(waiter::stayBehind);
        }
        waiters.add(waiter);
        overload.joined(waiter);
        planRemoval(Optional.empty());
    }

    boolean isEmpty() {
        return waiters.isEmpty();
    }

    /** Prepares the requests of a waiter that finds the queue empty while this manager does not hold the lock. */
    void startWith(Waiter first, long now) {
        headSchedule.newCall(first.remainingNanos(now), now);
        first.origin().lastResult().ifPresent(result -> {
            planNextRequest(result, now);
            timeoutReason.add(result);
        });
    }

    /** Replaces the timer that removes the empty queue. */
    void planRemoval(Optional<LockClock.Scheduled> removal) {
        plannedRemoval.ifPresent(LockClock.Scheduled::cancel);
        plannedRemoval = removal;
    }

    /** Returns the readers that may ask now, which the caller must wake. */
    List<Waiter> admitReaders(int ownReaders) {
        return readers.admitMore(waiters, ownReaders);
    }

    /** A waiter has got the lock, by its request or by a hand-over. */
    void granted(Waiter waiter, long now) {
        overload.granted();
        if (now - requestStartNanos >= overtime.nanosAfterDeadline(waiter.waitNanos(), 0)) {
            overload.answerWasSlow(now);
        } else {
            overload.answerWasFast(waiter, now);
        }
        if (waiter.slot().isRead()) {
            turns.pauseEnded();
            headSchedule.readerGranted(now);
            readers.granted(waiter);
            timeoutReason.readerGranted();
        }
    }

    /**
     * A reader of this manager has ended. The first waiter asks at once if no signal will tell it: a writer without a subscription, or
     * a reader that has found the group full or whose running request may find it so.
     */
    void readerEnded(long now) {
        if (isWriterFirst() ? !subscriptionState.hasSignals() : timeoutReason.isFull() || asking.isPresent()) {
            headSchedule.readerEnded(now);
        }
    }

    /** Returns the time for which the first waiter holds back new readers. */
    Duration refusedByReaders(Waiter writer, long now) {
        long remaining = Math.max(0, writer.remainingNanos(now));
        headSchedule.askAgainWithin(Math.min(remaining, HOLD_BACK_NANOS / 2), now);
        return Duration.ofNanos(Math.min(remaining, HOLD_BACK_NANOS));
    }

    /**
     * A waiter leaves without the lock. Its timeout counts as a sign of overload only if it was first or postponed, because a short
     * wait also ends behind longer ones in a healthy queue.
     */
    void givesUp(Waiter waiter, long now) {
        if (waiter.remainingNanos(now) <= 0 && (isFirst(waiter) || waiter.wasPostponed)) {
            overload.timedOut();
            if (waiter.state == State.HANDOVER_PENDING) {
                answerCameLate(waiter, now);
            }
        }
    }

    /**
     * A wait that is shorter than the overtime says nothing about the store. The rest of the wait of an {@code acquireAll} can be too
     * short for any answer.
     */
    private void answerCameLate(Waiter waiter, long now) {
        if (waiter.waitNanos() >= overtime.longestNanos()) {
            overload.answerCameLate(now);
        }
    }

    /** Removes a waiter. Returns the new first waiter if the old one was removed. */
    Optional<Waiter> remove(Waiter waiter, long now) {
        boolean wasFirst = isFirst(waiter);
        if (waiters.remove(waiter)) {
            overload.left(waiter);
        }
        if (wasFirst && isWriterFirst()) {
            for (Waiter late : overload.callsToPostpone(first().orElseThrow(), waiters, now)) {
                late.wasPostponed = true;
                waiters.remove(late);
                late.stayBehind(waiters.last());
                waiters.add(late);
            }
        }
        readers.remove(waiter);
        asking = asking.filter(other -> other != waiter);
        if (wasFirst && waiter.slot().isRead() && isWriterFirst()) {
            // The reader may have been held back from a free lock, which the writer can take.
            headSchedule.requestNow(now);
        }
        return wasFirst ? first() : Optional.empty();
    }

    Optional<Waiter> first() {
        return waiters.isEmpty() ? Optional.empty() : Optional.of(waiters.first());
    }

    /** Returns the first waiter whose deadline has not passed. Earlier ones may already have decided to leave. */
    private Optional<Waiter> firstInTime(long now) {
        return waiters.stream().filter(waiter -> waiter.remainingNanos(now) > 0).findFirst();
    }

    private boolean isWriterFirst() {
        return first().filter(next -> !next.slot().isRead()).isPresent();
    }

    private boolean isFirst(Waiter waiter) {
        return !waiters.isEmpty() && waiters.first() == waiter;
    }

    /** Returns whether an acquire request of the waiter is in flight. */
    boolean isAsking(Waiter waiter) {
        return isAskingForAll(waiter) || waiter.isAskingAsAdmitted;
    }

    private boolean isAskingForAll(Waiter waiter) {
        return asking.isPresent() && asking.get() == waiter;
    }

    WaitStep nextStep(Waiter waiter, long now) {
        if (waiter.state == State.HANDOVER_PENDING) {
            return awaitsHandover(waiter, now)
                    ? new WaitStep.Pause(waiter.nanosForAnswer(now))
                    : new WaitStep.TimeOut();
        }
        long remaining = waiter.remainingNanos(now);
        boolean mayAsk = isFirst(waiter);
        boolean isDue = mayAsk && headSchedule.nanosUntilNextRequest(now) <= 0;
        boolean hasTime = remaining > 0 || !waiter.hasAsked;
        boolean asksLate = !waiter.hasAsked && waiter.waitedNanos(now) > remaining;
        if (asksLate || (isDue && headSchedule.followsRelease())) {
            waiter.allow(overtime, now);
        }
        if (isDue && hasTime) {
            if (headSchedule.startSubscriptionForNextTurn()) {
                return new WaitStep.Subscribe(this);
            }
            waiter.hasAsked = true;
            readers.requestStarted(waiter);
            asking = Optional.of(waiter);
            requestStartNanos = now;
            headSchedule.startRequest(now);
            return new WaitStep.Ask(
                    new AttemptContext(waiter.origin().recipient(), headSchedule.reason(), pauses.handoverSeries()));
        }
        if (hasTime && readers.isAdmitted(waiter)) {
            waiter.hasAsked = true;
            waiter.isAskingAsAdmitted = true;
            readers.requestStarted(waiter);
            return new WaitStep.Ask(AttemptContext.firstAsk(waiter.origin().recipient()));
        }
        if (remaining <= 0) {
            return new WaitStep.TimeOut();
        }
        return mayAsk ? stepBeforeNextRequest(waiter, now, remaining) : new WaitStep.Pause(remaining);
    }

    private void planNextRequest(AttemptResult notGranted, long now) {
        pauses.notGranted(notGranted, now);
        headSchedule.notGranted(notGranted, now);
    }

    private WaitStep stepBeforeNextRequest(Waiter waiter, long now, long remaining) {
        if (subscriptionState.start()) {
            return new WaitStep.Subscribe(this);
        }
        long untilNextRequest = headSchedule.nanosUntilNextRequest(now);
        // Under overload, some wait is always about to end. A last request for each would take the turns of other
        // managers, so it is skipped.
        boolean needsFinalCheck = headSchedule.isHeldElsewhere()
                && !waiter.finalCheckDone
                && !(overload.affects(waiter) && waiters.size() > 1);
        if (untilNextRequest < remaining || !needsFinalCheck) {
            return new WaitStep.Pause(Math.min(untilNextRequest, remaining));
        }
        long untilFinalCheck = waiter.nanosUntilFinalCheck(now, headSchedule.roundTripNanos());
        return untilFinalCheck > 0 ? new WaitStep.Pause(untilFinalCheck) : finalCheck(waiter, now);
    }

    /**
     * The wait will end before the next planned request. The waiter reads the holder for its timeout message, and asks once more in
     * case a signal is late.
     */
    private WaitStep finalCheck(Waiter waiter, long now) {
        if (headSchedule.awaitsOtherManager()) {
            headSchedule.requestNow(now);
            return nextStep(waiter, now);
        }
        waiter.finalCheckDone = true;
        headSchedule.askOnceMore(now);
        return timeoutReason.startInspection() ? new WaitStep.Inspect(this) : nextStep(waiter, now);
    }

    /**
     * Records a request without a grant. Only the first waiter's answer plans the next request, because the answers for admitted
     * readers can arrive out of order.
     */
    void notGranted(Waiter waiter, AttemptResult result, long now) {
        if (isAskingForAll(waiter)) {
            asking = Optional.empty();
            planNextRequest(result, now);
        }
        if (result instanceof AttemptResult.Failed failed && failed.evidence() == AttemptResult.Failed.Evidence.WEAK) {
            answerCameLate(waiter, now);
        }
        waiter.isAskingAsAdmitted = false;
        readers.notGranted(result);
        timeoutReason.add(result);
    }

    void heldByThisManager(long now) {
        asking = Optional.empty();
        readers.close();
        pauses.heldByThisManager(now);
        headSchedule.heldByThisManager(now);
        timeoutReason.heldByThisManager();
    }

    /**
     * Returns whether a series goes on with the first waiter. A reader ends it, because a manager whose readers and writers alternate
     * would otherwise keep the lock.
     */
    private boolean continues(HandoverSeries series, long now) {
        boolean isTurnOver =
                series.handovers() >= HANDOVERS_WHILE_OTHERS_WAIT && pauses.takesTurns() && !turns.assumesDeadManager();
        return firstInTime(now)
                .filter(next -> series.mayContinue(now, engineSettings))
                .filter(next -> !next.slot().isRead())
                .filter(next -> !isTurnOver || next.waitedNanos(series.startNanos()) >= 0)
                .isPresent();
    }

    /** Selects the waiter for the next hand-over of a series, unless the queue has a request in flight. */
    Optional<Waiter> startHandover(HandoverSeries series, long now) {
        pauses.releaseStarts(now);
        Optional<Waiter> next = firstInTime(now)
                .filter(waiter -> waiter.state == State.QUEUED && asking.isEmpty() && continues(series, now));
        next.ifPresent(waiter -> {
            waiter.state = State.HANDOVER_PENDING;
            requestStartNanos = now;
            waiter.allow(overtime, now);
        });
        return next;
    }

    static boolean awaitsHandover(Waiter waiter, long now) {
        return waiter.state == State.HANDOVER_PENDING && waiter.nanosForAnswer(now) > 0;
    }

    void leaseEnded(HandoverSeries series, Optional<ReleaseOutcome> outcome, long now) {
        readers.close();
        pauses.leaseEnded(continues(series, now) ? series : series.ended(now), outcome, now);
    }

    void leftToOthers(HandoverSeries series, Duration timeToAsk, long now) {
        readers.close();
        pauses.leftToOthers(series, timeToAsk, now);
        timeoutReason.heldByThisManager();
    }

    void subscribed(Subscription confirmed, long now) {
        subscription = Optional.of(confirmed);
        subscriptionState.confirmed();
        headSchedule.subscribed(now);
    }

    Optional<Subscription> subscription() {
        return subscription;
    }

    RuntimeException timeoutException(Waiter waiter, Duration waited) {
        RuntimeException failure = timeoutReason.exception(waiter, waited, grantsAhead(waiter));
        if (failure instanceof LockTimeoutException timeout) {
            boolean isBehindWriter = waiter.slot().isRead() && isWriterFirst();
            String reason = "a waiting writer of this lock manager was ahead";
            return TimeoutReason.afterOwnCalls(
                    isBehindWriter ? timeout.withReason(reason) : timeout, grantsAhead(waiter));
        }
        return failure;
    }

    long grantsAhead(Waiter waiter) {
        return overload.grantsAhead(waiter);
    }
}
