// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.queue;

import io.polylock.LockBackendException;
import io.polylock.ReleaseOutcome;
import io.polylock.internal.common.EngineSettings;
import io.polylock.internal.lease.HandoverSeries;
import io.polylock.internal.queue.Waiter.State;
import io.polylock.spi.Holder;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The waiters of one manager for one lock, in the order of their arrival. The first one sends the requests for all of
 * them. {@link WaitQueues} guards it.
 */
final class WaitQueue {

    private final long id;
    private final Set<Waiter> waiters = new LinkedHashSet<>();
    private final HeadSchedule headSchedule;
    private final TimeoutReason timeoutReason = new TimeoutReason();
    private Optional<Waiter> asking = Optional.empty();
    private Optional<Subscription> subscription = Optional.empty();

    WaitQueue(long id, EngineSettings engineSettings, long now) {
        this.id = id;
        this.headSchedule = new HeadSchedule(engineSettings, now);
    }

    long id() {
        return id;
    }

    void add(Waiter waiter) {
        waiters.add(waiter);
    }

    /** Removes a waiter. Returns the new first waiter if the old one was removed. */
    Optional<Waiter> remove(Waiter waiter) {
        boolean wasFirst = isFirst(waiter);
        waiters.remove(waiter);
        asking = asking.filter(other -> other != waiter);
        return wasFirst ? first() : Optional.empty();
    }

    Optional<Waiter> first() {
        return waiters.stream().findFirst();
    }

    private boolean isFirst(Waiter waiter) {
        return !waiters.isEmpty() && waiters.iterator().next() == waiter;
    }

    /** Returns whether an acquire request of the waiter is in flight. */
    boolean isAsking(Waiter waiter) {
        return asking.isPresent() && asking.get() == waiter;
    }

    WaitStep nextStep(Waiter waiter, long now) {
        long remaining = waiter.remainingNanos(now);
        boolean mayAsk = isFirst(waiter) && waiter.state == State.QUEUED;
        boolean isDue = mayAsk && headSchedule.nanosUntilNextRequest(now) <= 0;
        if (isDue && (remaining > 0 || !waiter.hasAsked)) {
            waiter.hasAsked = true;
            asking = Optional.of(waiter);
            return new WaitStep.Ask(headSchedule.startRequest(waiter.recipient(), now));
        }
        if (remaining <= 0) {
            return new WaitStep.TimeOut();
        }
        return mayAsk ? stepBeforeNextRequest(waiter, now, remaining) : new WaitStep.Pause(remaining);
    }

    private WaitStep stepBeforeNextRequest(Waiter waiter, long now, long remaining) {
        if (headSchedule.startSubscription()) {
            return new WaitStep.Subscribe(id);
        }
        long untilNextRequest = headSchedule.nanosUntilNextRequest(now);
        boolean isHeldElsewhere = headSchedule.isHeldByOtherManager() || headSchedule.awaitsOtherManager();
        if (untilNextRequest < remaining || !isHeldElsewhere || waiter.finalCheckDone) {
            return new WaitStep.Pause(Math.min(untilNextRequest, remaining));
        }
        long untilFinalCheck = waiter.nanosUntilFinalCheck(now);
        return untilFinalCheck > 0 ? new WaitStep.Pause(untilFinalCheck) : finalCheck(waiter, now);
    }

    /**
     * Prepares the end of a wait without another planned request: asks once more if the lock may be free without a
     * signal, and finds out who holds it.
     */
    private WaitStep finalCheck(Waiter waiter, long now) {
        if (headSchedule.awaitsOtherManager()) {
            headSchedule.requestNow(now);
            return nextStep(waiter, now);
        }
        waiter.finalCheckDone = true;
        if (!headSchedule.hasSignals()) {
            headSchedule.requestNow(now);
        }
        return timeoutReason.startInspection() ? new WaitStep.Inspect(id) : nextStep(waiter, now);
    }

    /** Makes a request due now if the lock may be free without a signal. */
    void askUnlessSignalled(long now) {
        if (headSchedule.awaitsOtherManager() || (headSchedule.isHeldByOtherManager() && !headSchedule.hasSignals())) {
            headSchedule.requestNow(now);
        }
    }

    void notGranted(AttemptResult result, long now) {
        asking = Optional.empty();
        if (result instanceof AttemptResult.Contended contended) {
            headSchedule.contended(contended.freeIn(), now);
            timeoutReason.contended(contended.freeIn());
        } else if (result instanceof AttemptResult.Failed failed) {
            headSchedule.failed(now);
            timeoutReason.failed(failed.failure());
        }
    }

    void failedCutShort(LockBackendException failure, long now) {
        asking = Optional.empty();
        headSchedule.failed(now);
        timeoutReason.failedCutShort(failure);
    }

    void heldByThisManager(long now) {
        asking = Optional.empty();
        headSchedule.heldByThisManager(now);
        timeoutReason.heldByThisManager();
    }

    void leaseEnded(HandoverSeries series, Optional<ReleaseOutcome> outcome, long now) {
        headSchedule.leaseEnded(series, outcome, now);
    }

    void signalled(long now) {
        headSchedule.signalled(now);
        timeoutReason.released();
    }

    void signalledWhileHeldByThisManager(long now) {
        headSchedule.signalledWhileHeldByThisManager(now);
        timeoutReason.released();
    }

    void subscribed(Subscription confirmed, long now) {
        subscription = Optional.of(confirmed);
        headSchedule.subscribed(now);
    }

    void subscriptionFailed() {
        headSchedule.subscriptionFailed();
    }

    void signalsUnavailable() {
        headSchedule.signalsUnavailable();
    }

    Optional<Subscription> subscription() {
        return subscription;
    }

    void inspected(Holder holder) {
        timeoutReason.inspected(holder);
    }

    RuntimeException timeoutException(Waiter waiter, Duration waited) {
        return timeoutReason.exception(waiter, waited);
    }
}
