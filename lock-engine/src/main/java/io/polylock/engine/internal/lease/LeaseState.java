// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.internal.Checks;
import io.polylock.spi.LockClock;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Decides whether one lease is still held, and remembers how it has ended. {@link ActiveLease} acts on these decisions.
 *
 * <ol>
 *   <li>A lease starts as {@code HELD}. It lasts until the end of its {@link Validity} or of its maximum hold, whichever is
 *       earlier. {@link #renewed} starts a new validity.
 *   <li>It becomes {@code ENDED} by {@link #end} if its holder is done in time, or else {@code LOST} by {@link #lose}. Both are
 *       final.
 *   <li>In both cases a release may follow. {@link #releaseAnswered}, {@link #releaseUnknown} or {@link #postponeRelease} records
 *       its outcome.
 * </ol>
 *
 * <p>The validity is measured on the monotonic clock, which may stand still while the machine sleeps. So the time that the holder
 * sees is also shortened if the wall clock has run ahead, which is called a step of the wall clock.
 *
 * <p>Thread-safe. Nothing inside the monitor blocks or calls the application, but timers are set there. {@code
 * docs/development/architecture.md} has the order of the monitors.
 */
public final class LeaseState {

    enum Phase {
        HELD,
        ENDED,
        LOST
    }

    /**
     * A loss that must be reported.
     *
     * @param actions the loss actions of the holder, which must not run inside a monitor
     */
    record Loss(LossCause cause, long heldNanos, List<Consumer<? super LossCause>> actions) {}

    /**
     * The effect of a renewal that the store has confirmed.
     *
     * @param phase the phase of the lease afterwards; LOST also if the loss is not reported yet
     * @param ttl the TTL of the request before the renewal
     * @param marginNanos the validity that was left before the renewal
     */
    record Renewal(Phase phase, Duration ttl, long marginNanos) {}

    private final LockClock clock;
    private final long startNanos;

    @GuardedBy("this")
    private LockOptions options;

    @GuardedBy("this")
    private Validity validity;

    @GuardedBy("this")
    private long maxHoldStartNanos;

    @GuardedBy("this")
    private long minHoldStartNanos;

    /** If the lease expires while this is set, the cause of the loss is an unreachable store. */
    @GuardedBy("this")
    private boolean isRenewalUnanswered;

    /** Set once {@link #remaining} has returned zero because of the wall clock. The lease stays over, even if that clock goes back. */
    @GuardedBy("this")
    private boolean wasEndedByWallClock;

    /** After a step of the wall clock, a leader waits for a renewal until this time. Empty without a step since the last renewal. */
    @GuardedBy("this")
    private OptionalLong leaderGraceEndNanos = OptionalLong.empty();

    @GuardedBy("this")
    private final List<Consumer<? super LossCause>> lossActions = new ArrayList<>();

    @GuardedBy("this")
    private Phase phase = Phase.HELD;

    @GuardedBy("this")
    private Optional<LossCause> lossCause = Optional.empty();

    @GuardedBy("this")
    private Optional<ReleaseOutcome> releaseOutcome = Optional.empty();

    @GuardedBy("this")
    private Optional<ReleaseOutcome> publishedOutcome = Optional.empty();

    @GuardedBy("this")
    private long heldNanos;

    @GuardedBy("this")
    private LockClock.Scheduled expiryCheck = () -> {};

    @GuardedBy("this")
    private LockClock.Scheduled nextRenewal = () -> {};

    /** Must be called after the store has granted the lock, because the minimum hold is counted from now. */
    LeaseState(LockClock clock, Validity validity, LockOptions options) {
        this.clock = clock;
        this.startNanos = validity.startNanos();
        this.options = options;
        this.validity = validity;
        this.maxHoldStartNanos = startNanos;
        this.minHoldStartNanos = clock.nanoTime();
    }

    synchronized Phase phase() {
        return phase;
    }

    // Options

    /** The TTL that the application has chosen. That of the first request may be longer, because of a minimum hold. */
    synchronized Duration ttl() {
        return options.ttl();
    }

    synchronized boolean isRenewed() {
        return options.renewal() == LockOptions.Renewal.AUTOMATIC;
    }

    synchronized void stopRenewal() {
        options = options.withRenewal(LockOptions.Renewal.NONE);
        nextRenewal.cancel();
    }

    /**
     * A thread that holds this lease locks it again with other options. Returns the options that satisfy both calls, or empty if the
     * present ones do. They have the longer TTL, and renewal if either call has it. The minimum and maximum hold keep their ends.
     */
    synchronized Optional<LockOptions> optionsForNestedCall(LockOptions nested) {
        Duration remainingTtl = remainingValidity().plusNanos(validity.driftNanos());
        // If the nested call has a maximum hold, it starts no renewal, because that would go on after the hold.
        boolean startsRenewal = nested.renewal() == LockOptions.Renewal.AUTOMATIC
                && nested.maxHold().isEmpty()
                && !isRenewed();
        // Without renewal only the rest of the TTL counts. It may be short of the nested TTL by the drift.
        Duration coveredTtl = isRenewed() ? options.ttl() : remainingTtl.plusNanos(validity.driftNanos());
        if (coveredTtl.compareTo(nested.ttl()) >= 0 && !startsRenewal) {
            return Optional.empty();
        }
        return Optional.of(new LockOptions(
                Durations.max(nested.ttl(), remainingTtl),
                startsRenewal ? nested.renewal() : options.renewal(),
                options.maxHold().map(_ -> Duration.ofNanos(Math.max(1, remainingMaxHoldNanos(clock.nanoTime())))),
                remainingMinHold(),
                Duration.ZERO,
                options.permits(),
                options.mode()));
    }

    /**
     * Switches to the options of an extension that the store has just confirmed. Their minimum and maximum hold start again. Does
     * nothing if the lease is over.
     */
    synchronized void switchOptions(LockOptions newOptions, long sentNanos) {
        if (phase == Phase.HELD && causeIfExpired().isEmpty()) {
            options = newOptions;
            maxHoldStartNanos = sentNanos;
            minHoldStartNanos = clock.nanoTime();
            nextRenewal.cancel();
        }
    }

    // Remaining time

    /** Returns the time for which the holder may rely on the lease, by both clocks. Once it is zero, it stays zero. */
    public synchronized Duration remaining() {
        long nanos = phase == Phase.HELD ? remainingNanos() : 0;
        if (nanos <= 0) {
            return Duration.ZERO;
        }
        Duration byBothClocks = remainingValidity();
        wasEndedByWallClock = byBothClocks.isZero();
        return Durations.min(Duration.ofNanos(nanos), byBothClocks);
    }

    /** The time until the validity or the maximum hold ends, by the monotonic clock alone. Timers and timeouts use it. */
    synchronized long remainingNanos() {
        long now = clock.nanoTime();
        return wasEndedByWallClock ? 0 : Math.min(validity.remainingNanos(now), remainingMaxHoldNanos(now));
    }

    /** The time for which the store certainly keeps the lock, by both clocks. It may go beyond the maximum hold. */
    synchronized Duration remainingValidity() {
        return Duration.ofNanos(Math.max(0, validity.remainingNanos(clock.nanoTime()) - validity.unseenNanos(clock)));
    }

    private synchronized long remainingMaxHoldNanos(long now) {
        return options.maxHold().map(Checks::saturatedNanos).orElse(Long.MAX_VALUE) - (now - maxHoldStartNanos);
    }

    /** The time until the lock may be released in the store; zero if it may be released now. */
    synchronized Duration remainingMinHold() {
        return Duration.ofNanos(Math.max(0, options.minHold().toNanos() - (clock.nanoTime() - minHoldStartNanos)));
    }

    /** The start of the last request that the store has confirmed. */
    synchronized long validityStartNanos() {
        return validity.startNanos();
    }

    synchronized boolean wasEndedByWallClock() {
        return wasEndedByWallClock;
    }

    /**
     * Returns true if the wall clock has shortened the present validity by more than the drift, and no earlier call has noticed
     * that.
     */
    synchronized boolean noticeClockStep() {
        boolean isNew = leaderGraceEndNanos.isEmpty() && validity.unseenNanos(clock) > validity.driftNanos();
        if (isNew) {
            leaderGraceEndNanos =
                    OptionalLong.of(clock.nanoTime() + remainingValidity().toNanos() / 10);
        }
        return isNew;
    }

    synchronized boolean hasSeenClockStep() {
        return leaderGraceEndNanos.isPresent();
    }

    /**
     * Returns the time until only a third of the TTL is left, when a leader must stop. If a step of the wall clock has jumped past
     * that point, the leader first waits a tenth of the remaining validity for the renewal.
     */
    synchronized Duration untilLastThird() {
        long now = clock.nanoTime();
        long third = options.ttl().toNanos() / 3;
        long untilGraceEnds = leaderGraceEndNanos.orElse(now) - now;
        long byMonotonicClock = validity.remainingNanos(now) - third;
        long byBothClocks = remainingValidity().toNanos() - third;
        return Duration.ofNanos(Math.max(byBothClocks, Math.min(untilGraceEnds, byMonotonicClock)));
    }

    // Renewal

    /** Schedules the next renewal. Does nothing if the lease is over or has no renewal. */
    synchronized void setNextRenewal(Supplier<LockClock.Scheduled> schedule) {
        if (phase == Phase.HELD && options.renewal() == LockOptions.Renewal.AUTOMATIC) {
            nextRenewal.cancel();
            nextRenewal = schedule.get();
        }
    }

    synchronized void cancelNextRenewal() {
        nextRenewal.cancel();
    }

    /**
     * The TTL of a renewal. It covers the rest of the minimum hold, but no more, so that the lock of a process that ends
     * after its minimum hold is soon free.
     */
    synchronized Duration renewalTtl() {
        return Durations.max(remainingMinHold(), options.ttl());
    }

    synchronized void renewalSent() {
        isRenewalUnanswered = true;
    }

    /**
     * Starts a new validity after the store has confirmed a renewal. If the lease has expired before, it stays over, because its
     * holder may have been told so. If the store has already confirmed a later request, the validity of that one stays.
     */
    synchronized Renewal renewed(Validity newValidity) {
        Phase phaseAfter = phase == Phase.HELD && causeIfExpired().isPresent() ? Phase.LOST : phase;
        Duration previousTtl = Duration.ofNanos(validity.lengthNanos() + validity.driftNanos());
        long marginNanos = remainingValidity().toNanos();
        boolean isLatestRequest = newValidity.startNanos() - validity.startNanos() >= 0;
        if (phaseAfter != Phase.LOST && isLatestRequest) {
            validity = newValidity;
            leaderGraceEndNanos = OptionalLong.empty();
            isRenewalUnanswered = false;
        }
        return new Renewal(phaseAfter, previousTtl, marginNanos);
    }

    // End and loss

    /** Sets the timer that checks the end of the validity. Does nothing if the lease is over. */
    synchronized void setExpiryCheck(Supplier<LockClock.Scheduled> schedule) {
        if (phase == Phase.HELD) {
            expiryCheck.cancel();
            expiryCheck = schedule.get();
        }
    }

    /** Registers a loss action while the lease is held. Returns the cause if the lease is lost already. */
    synchronized Optional<LossCause> addLossAction(Consumer<? super LossCause> action) {
        if (phase == Phase.HELD) {
            lossActions.add(action);
        }
        return phase == Phase.LOST ? lossCause : Optional.empty();
    }

    /** Ends a lease that is held, because its holder releases it. */
    synchronized void end() {
        if (phase == Phase.HELD) {
            endAs(Phase.ENDED, clock.nanoTime() - startNanos);
        }
    }

    /** Marks a lease that is held as lost. Returns empty if it was over before. */
    synchronized Optional<Loss> lose(LossCause cause) {
        if (phase != Phase.HELD) {
            return Optional.empty();
        }
        // The loss is allocated before the phase changes. Otherwise a full heap could end the lease without a report.
        Optional<Loss> loss = Optional.of(new Loss(cause, clock.nanoTime() - startNanos, List.copyOf(lossActions)));
        lossCause = Optional.of(cause);
        endAs(Phase.LOST, loss.get().heldNanos());
        return loss;
    }

    synchronized Optional<Loss> loseIfExpired() {
        return causeIfExpired().flatMap(this::lose);
    }

    /** Returns the cause of the loss if the maximum hold or the validity is over. */
    private synchronized Optional<LossCause> causeIfExpired() {
        long now = clock.nanoTime();
        if (remainingMaxHoldNanos(now) <= 0) {
            return Optional.of(LossCause.MAX_HOLD);
        }
        if (wasEndedByWallClock || validity.remainingNanos(now) <= 0) {
            return Optional.of(isRenewalUnanswered ? LossCause.UNREACHABLE : LossCause.EXPIRED);
        }
        return Optional.empty();
    }

    /** Marks the lease as lost, because a renewal did not find it in the store. A later release has nothing to do. */
    synchronized Optional<Loss> loseAsNotFound(Ownership found) {
        if (phase != Phase.ENDED) {
            releaseOutcome = Optional.of(ReleaseOutcome.NOT_HELD);
        }
        return lose(causeIfNotFound(found));
    }

    /** The store does not have the lease. If the lock is free although the lease is still valid, it counts as revoked. */
    private synchronized LossCause causeIfNotFound(Ownership found) {
        if (found == Ownership.OTHER_OWNER) {
            return LossCause.TAKEN;
        }
        return remainingNanos() <= 0 || remainingValidity().isZero() ? LossCause.EXPIRED : LossCause.REVOKED;
    }

    private synchronized void endAs(Phase finalPhase, long nanos) {
        phase = finalPhase;
        lossActions.clear();
        heldNanos = nanos;
        expiryCheck.cancel();
        nextRenewal.cancel();
    }

    /** The time between the request that was granted and the end of the lease. */
    synchronized long heldNanos() {
        return heldNanos;
    }

    /** Returns whether the holder has ended the lease less than this time ago. */
    public synchronized boolean hasEndedWithin(long nanos) {
        return phase == Phase.ENDED && clock.nanoTime() - startNanos - heldNanos < nanos;
    }

    /** The cause of a loss. A lease can also be lost after it ended, if its release does not find it in the store. */
    synchronized Optional<LossCause> lossCause() {
        return lossCause;
    }

    /**
     * Returns whether the manager has ended the lease, by closing or at the maximum hold. The holder may then still be working, so the
     * lock is left to its TTL.
     */
    synchronized boolean holderMayStillWork() {
        return lossCause
                .filter(cause -> cause == LossCause.CLOSED || cause == LossCause.MAX_HOLD)
                .isPresent();
    }

    // Release

    /** The outcome of the last release; empty if there was none. */
    public synchronized Optional<ReleaseOutcome> releaseOutcome() {
        return releaseOutcome;
    }

    /** The outcome of an earlier release; empty if the release must be repeated. */
    synchronized Optional<ReleaseOutcome> knownOutcome() {
        return releaseOutcome.filter(outcome -> outcome != ReleaseOutcome.UNKNOWN);
    }

    /**
     * If the holder releases the lease within its minimum hold, the lock must stay taken, but the holder gets its outcome now.
     * Records that outcome, and returns the rest of the hold. Empty if the hold is over, or if the lease was released before.
     */
    synchronized Optional<Duration> postponeRelease() {
        Duration remaining = remainingMinHold();
        if (remaining.isZero() || releaseOutcome.isPresent()) {
            return Optional.empty();
        }
        // The release of a lost lease is postponed too. The store may still have its lock, and must keep it for the
        // minimum hold.
        releaseOutcome = Optional.of(lossCause.isEmpty() ? ReleaseOutcome.RELEASED : ReleaseOutcome.NOT_HELD);
        return Optional.of(remaining);
    }

    /** Records the answer to a release. If the first one does not find the lease in the store, the lease was lost. */
    synchronized ReleaseOutcome releaseAnswered(Ownership found) {
        if (found != Ownership.HELD && releaseOutcome.isEmpty() && lossCause.isEmpty()) {
            lossCause = Optional.of(causeIfNotFound(found));
        }
        ReleaseOutcome outcome = found == Ownership.HELD ? ReleaseOutcome.RELEASED : ReleaseOutcome.NOT_HELD;
        releaseOutcome = Optional.of(outcome);
        return outcome;
    }

    /** Records a release without a clear answer. If an earlier release has had one, its outcome stays and is returned. */
    synchronized Optional<ReleaseOutcome> releaseUnknown() {
        Optional<ReleaseOutcome> known = knownOutcome();
        if (known.isEmpty()) {
            releaseOutcome = Optional.of(ReleaseOutcome.UNKNOWN);
        }
        return known;
    }

    /** Records that the event for this outcome is being published. Returns false if the last event had the same outcome. */
    synchronized boolean markPublished(ReleaseOutcome outcome) {
        boolean isNew = !publishedOutcome.equals(Optional.of(outcome));
        publishedOutcome = Optional.of(outcome);
        return isNew;
    }
}
