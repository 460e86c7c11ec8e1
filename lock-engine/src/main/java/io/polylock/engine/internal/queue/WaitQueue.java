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
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The waiters of one manager for one lock, in the order in which their calls began. Only the first one asks the store, so that many
 * calls cost no more requests than one. The exception are readers, which {@link ReaderAdmission} lets ask in parallel. {@link
 * WaitQueues} guards it.
 *
 * <ol>
 *   <li>{@link #add} puts a waiter in its place.
 *   <li>{@link #nextStep} tells it to pause, or to ask if it is first and {@link HeadSchedule} has a request due.
 *   <li>{@link #granted} or {@link #notGranted} records the answer. While this manager holds the lock, {@link #startHandover} can
 *       give it to the first waiter without a request of that waiter.
 *   <li>{@link #remove} takes the waiter out, and the next one becomes first.
 * </ol>
 */
public final class WaitQueue {

    /** A waiting writer holds back readers for this time, and asks again after half of it. */
    private static final long HOLD_BACK_NANOS = Duration.ofSeconds(2).toNanos();

    /** If other managers wait, a series has this many hand-overs. Further ones go only to calls that began before the series. */
    private static final int HANDOVERS_WHILE_OTHERS_WAIT = 3;

    private static final LockClock.Scheduled NO_REMOVAL = () -> {};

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

    /** The waiter whose request is in flight on behalf of the whole queue. */
    private Optional<Waiter> askingForAll = Optional.empty();

    private Optional<Subscription> subscription = Optional.empty();
    private LockClock.Scheduled plannedRemoval = NO_REMOVAL;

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

    // The order of the waiters

    /**
     * Adds a waiter by the start of its call. An {@code acquireAll} that has waited for another lock therefore passes younger calls.
     * It stays behind those at the front that are already being served or are timing out.
     */
    void add(Waiter waiter, long now) {
        boolean passesOthers = waiters.higher(waiter) != null;
        if (passesOthers) {
            front().takeWhile(other -> keepsItsPlace(other, now)).forEach(waiter::stayBehind);
        }
        waiters.add(waiter);
        overload.joined(waiter);
        cancelRemoval();
    }

    private boolean keepsItsPlace(Waiter waiter, long now) {
        boolean isBeingServed = waiter.hasAsked || waiter.state != State.QUEUED || readers.isAdmitted(waiter);
        return isBeingServed || waiter.remainingNanos(now) <= 0;
    }

    /**
     * Plans the request of a waiter that finds the queue empty while this manager does not hold the lock. If its call has just
     * asked in vain, the queue goes on from that answer instead of asking again at once.
     */
    void planFirstRequest(Waiter first, long now) {
        headSchedule.newCall(first.remainingNanos(now), now);
        first.origin().lastResult().ifPresent(result -> {
            planNextRequest(result, now);
            timeoutReason.add(result);
        });
    }

    /**
     * A waiter leaves without the lock. Its timeout counts as a sign of overload only if it was first or postponed, because a short
     * wait also ends behind longer ones in a healthy queue.
     */
    void waiterGivesUp(Waiter waiter, long now) {
        if (waiter.remainingNanos(now) <= 0 && (isFirst(waiter) || waiter.wasPostponed)) {
            overload.timedOut();
            if (waiter.state == State.HANDOVER_PENDING) {
                answerCameLate(waiter, now);
            }
        }
    }

    /** Removes a waiter. Returns the new first waiter if the old one was removed. */
    Optional<Waiter> remove(Waiter waiter, long now) {
        boolean wasFirst = isFirst(waiter);
        if (waiters.remove(waiter)) {
            overload.left(waiter);
        }
        if (wasFirst && isWriterFirst()) {
            overload.callsToPostpone(waiters.getFirst(), waiters, now).forEach(this::moveToEnd);
        }
        readers.remove(waiter);
        askingForAll = askingForAll.filter(other -> other != waiter);
        if (wasFirst && waiter.slot().isRead() && isWriterFirst()) {
            // The reader may have been held back from a free lock, which the writer can take.
            headSchedule.requestNow(now);
        }
        return wasFirst ? first() : Optional.empty();
    }

    private void moveToEnd(Waiter waiter) {
        waiter.wasPostponed = true;
        waiters.remove(waiter);
        waiter.stayBehind(waiters.getLast());
        waiters.add(waiter);
    }

    Optional<Waiter> first() {
        return waiters.isEmpty() ? Optional.empty() : Optional.of(waiters.getFirst());
    }

    /** Returns the first waiter whose deadline has not passed. Earlier ones may already have decided to leave. */
    private Optional<Waiter> firstInTime(long now) {
        return front().filter(waiter -> waiter.remainingNanos(now) > 0).findFirst();
    }

    /** As many waiters as can be served at a time. Any number may be timing out, so a search through all would make a rush quadratic. */
    private Stream<Waiter> front() {
        return waiters.stream().limit(ReadLeases.MAX_READERS + 1);
    }

    private boolean isWriterFirst() {
        return first().filter(next -> !next.slot().isRead()).isPresent();
    }

    private boolean isFirst(Waiter waiter) {
        return !waiters.isEmpty() && waiters.getFirst() == waiter;
    }

    boolean isEmpty() {
        return waiters.isEmpty();
    }

    // The next step of a waiter

    /** Decides what a waiter does now. Each call may send one request, even if its time is over before it becomes first. */
    WaitStep nextStep(Waiter waiter, long now) {
        if (waiter.state == State.HANDOVER_PENDING) {
            return waiter.awaitsHandover(now) ? new WaitStep.Pause(waiter.nanosForAnswer(now)) : new WaitStep.TimeOut();
        }
        long remaining = waiter.remainingNanos(now);
        boolean isRequestDue = isFirst(waiter) && headSchedule.nanosUntilNextRequest(now) <= 0;
        boolean hasUsedHalfOfWaitWithoutAsking = !waiter.hasAsked && waiter.waitedNanos(now) > remaining;
        if (hasUsedHalfOfWaitWithoutAsking || (isRequestDue && headSchedule.followsRelease())) {
            waiter.grantOvertime(overtime, now);
        }
        boolean mayStillAsk = remaining > 0 || !waiter.hasAsked;
        if (mayStillAsk && isRequestDue) {
            return headSchedule.startSubscriptionForNextTurn() ? new WaitStep.Subscribe(this) : askForAll(waiter, now);
        }
        if (mayStillAsk && readers.isAdmitted(waiter)) {
            return askAsAdmittedReader(waiter);
        }
        if (remaining <= 0) {
            return new WaitStep.TimeOut();
        }
        return isFirst(waiter) ? stepBeforeNextRequest(waiter, now, remaining) : new WaitStep.Pause(remaining);
    }

    private WaitStep askForAll(Waiter first, long now) {
        first.hasAsked = true;
        readers.requestStarted(first);
        askingForAll = Optional.of(first);
        requestStartNanos = now;
        headSchedule.startRequest(now);
        return new WaitStep.Ask(
                new AttemptContext(first.origin().recipient(), headSchedule.reason(), pauses.handoverSeries()));
    }

    private WaitStep askAsAdmittedReader(Waiter reader) {
        reader.hasAsked = true;
        reader.isAskingAsAdmitted = true;
        readers.requestStarted(reader);
        return new WaitStep.Ask(AttemptContext.firstAsk(reader.origin().recipient()));
    }

    /** The first waiter has time until its next request. It subscribes if needed, and otherwise pauses or makes its final check. */
    private WaitStep stepBeforeNextRequest(Waiter waiter, long now, long remaining) {
        if (subscriptionState.start()) {
            return new WaitStep.Subscribe(this);
        }
        long untilNextRequest = headSchedule.nanosUntilNextRequest(now);
        if (untilNextRequest < remaining || !needsFinalCheck(waiter)) {
            return new WaitStep.Pause(Math.min(untilNextRequest, remaining));
        }
        long untilFinalCheck = waiter.nanosUntilFinalCheck(now, headSchedule.roundTripNanos());
        return untilFinalCheck > 0 ? new WaitStep.Pause(untilFinalCheck) : finalCheck(waiter, now);
    }

    /**
     * Under overload, some wait is always about to end. A last request for each would take the turns of other managers, so an
     * overloaded queue skips it.
     */
    private boolean needsFinalCheck(Waiter waiter) {
        boolean isOverloaded = overload.affects(waiter) && waiters.size() > 1;
        return headSchedule.isHeldElsewhere() && !waiter.finalCheckDone && !isOverloaded;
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
        return timeoutReason.startInspection(now) ? new WaitStep.Inspect(this) : nextStep(waiter, now);
    }

    /** Returns the readers that may ask now, which the caller must wake. */
    List<Waiter> admitReaders(int ownReaders) {
        return readers.admitMore(waiters, ownReaders);
    }

    /** Returns whether an acquire request of the waiter is in flight. */
    boolean isAsking(Waiter waiter) {
        return isAskingForAll(waiter) || waiter.isAskingAsAdmitted;
    }

    private boolean isAskingForAll(Waiter waiter) {
        return askingForAll.isPresent() && askingForAll.get() == waiter;
    }

    // Answers of the store

    /** A waiter has got the lock, by its request or by a hand-over. */
    void granted(Waiter waiter, long now) {
        overload.granted();
        long fullOvertimeNanos = overtime.nanosAfterDeadline(waiter.waitNanos(), 0);
        if (now - requestStartNanos >= fullOvertimeNanos) {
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
     * Records a request without a grant. Only the first waiter's answer plans the next request, because the answers for admitted
     * readers can arrive out of order.
     */
    void notGranted(Waiter waiter, AttemptResult result, long now) {
        if (isAskingForAll(waiter)) {
            askingForAll = Optional.empty();
            planNextRequest(result, now);
        }
        if (result instanceof AttemptResult.Failed(var _, var evidence)
                && evidence == AttemptResult.Failed.Evidence.WEAK) {
            answerCameLate(waiter, now);
        }
        waiter.isAskingAsAdmitted = false;
        readers.notGranted(result);
        timeoutReason.add(result);
    }

    private void planNextRequest(AttemptResult notGranted, long now) {
        pauses.notGranted(notGranted, now);
        headSchedule.notGranted(notGranted, now);
    }

    /**
     * A wait has ended before its answer, so the store counts as slow. A wait that is shorter than the overtime does not count,
     * because it can be too short for any answer, as the rest of the wait of an {@code acquireAll} often is.
     */
    private void answerCameLate(Waiter waiter, long now) {
        if (waiter.waitNanos() >= overtime.longestNanos()) {
            overload.answerCameLate(now);
        }
    }

    /**
     * Readers have refused a writer. Returns the time for which it holds back new readers, and plans its next request within that
     * time.
     */
    Duration refusedByReaders(Waiter writer, long now) {
        long remaining = Math.max(0, writer.remainingNanos(now));
        headSchedule.askAgainWithin(Math.min(remaining, HOLD_BACK_NANOS / 2), now);
        return Duration.ofNanos(Math.min(remaining, HOLD_BACK_NANOS));
    }

    // Leases of this manager

    /** A writer of this manager has got the lock, so the queue waits for the end of its lease. */
    void heldByThisManager(long now) {
        askingForAll = Optional.empty();
        readers.close();
        pauses.heldByThisManager(now);
        headSchedule.heldByThisManager(now);
        timeoutReason.heldByThisManager();
    }

    /** Selects the waiter for the next hand-over of a series, unless the queue has a request in flight. */
    Optional<Waiter> startHandover(HandoverSeries series, long now) {
        pauses.releaseStarts(now);
        Optional<Waiter> next = firstInTime(now)
                .filter(waiter ->
                        waiter.state == State.QUEUED && askingForAll.isEmpty() && seriesContinues(series, now));
        next.ifPresent(waiter -> {
            waiter.state = State.HANDOVER_PENDING;
            requestStartNanos = now;
            waiter.grantOvertime(overtime, now);
        });
        return next;
    }

    /**
     * Returns whether a series of hand-overs goes on with the next waiter. A reader ends it, because a manager whose readers and
     * writers alternate would otherwise keep the lock.
     */
    private boolean seriesContinues(HandoverSeries series, long now) {
        boolean isTurnOver =
                series.handovers() >= HANDOVERS_WHILE_OTHERS_WAIT && pauses.takesTurns() && !turns.assumesDeadManager();
        return firstInTime(now)
                .filter(_ -> series.mayContinue(now, engineSettings))
                .filter(next -> !next.slot().isRead())
                .filter(next -> !isTurnOver || beganBefore(next, series))
                .isPresent();
    }

    private static boolean beganBefore(Waiter waiter, HandoverSeries series) {
        return waiter.waitedNanos(series.startNanos()) >= 0;
    }

    /** A writer of this manager has ended without a hand-over. {@link TurnPauses} decides when the queue asks again. */
    void leaseEnded(HandoverSeries series, Optional<ReleaseOutcome> outcome, long now) {
        readers.close();
        pauses.leaseEnded(seriesContinues(series, now) ? series : series.ended(now), outcome, now);
    }

    /** A writer of this manager has released the lock, and the store has reported that another manager waits for it. */
    void leftToOthers(HandoverSeries series, Duration timeToAsk, long now) {
        readers.close();
        pauses.leftToOthers(series, timeToAsk, now);
        timeoutReason.heldByThisManager();
    }

    /** A reader of this manager has ended. If that may help the first waiter and no signal will tell it so, it asks at once. */
    void readerEnded(long now) {
        // The store signals only the end of a whole group. A reader that has found the group full, or may find it so
        // with
        // its running request, gets no signal for a free place.
        boolean getsNoSignal =
                isWriterFirst() ? !subscriptionState.hasSignals() : timeoutReason.isFull() || askingForAll.isPresent();
        if (getsNoSignal) {
            headSchedule.readerEnded(now);
        }
    }

    // Subscription, removal and timeouts

    void subscribed(Subscription confirmed, long now) {
        subscription = Optional.of(confirmed);
        subscriptionState.confirmed();
        headSchedule.subscribed(now);
    }

    Optional<Subscription> subscription() {
        return subscription;
    }

    /** Replaces the timer that removes the empty queue. */
    void planRemoval(LockClock.Scheduled removal) {
        plannedRemoval.cancel();
        plannedRemoval = removal;
    }

    void cancelRemoval() {
        planRemoval(NO_REMOVAL);
    }

    RuntimeException timeoutException(Waiter waiter, Duration waited, long now) {
        RuntimeException failure = timeoutReason.exception(waiter, waited, grantsAhead(waiter), now);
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
