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
 * The state of one lease: first held, then ended by its holder or lost. It expires with its validity or its maximum hold, whichever
 * is earlier. Thread-safe. Its monitor guards all parts of a lease that change. Nothing inside it blocks or calls the application, but it
 * plans timers there. {@code docs/development/architecture.md} has the order of the monitors.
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
     *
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

    @GuardedBy("this")
    private boolean renewalUnanswered;

    /** The holder has seen that the wall clock ended the validity. That is final, even if the clock goes back. */
    @GuardedBy("this")
    private boolean wasCutShort;

    /** Present from a step of the wall clock to the next renewal: the time until which a leader waits for that renewal. */
    @GuardedBy("this")
    private OptionalLong graceAfterStep = OptionalLong.empty();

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
     * Returns the options with which this lease also satisfies a nested call: the longer TTL, and renewal if either has it. The
     * minimum and maximum hold keep their ends. A nested call with a maximum hold turns no renewal on, because that would continue
     * after the hold. Empty if the lease is long enough already.
     */
    synchronized Optional<LockOptions> optionsToCover(LockOptions nested) {
        Duration left = remainingValidity().plusNanos(validity.driftNanos());
        boolean startsRenewal = nested.renewal() == LockOptions.Renewal.AUTOMATIC
                && nested.maxHold().isEmpty()
                && !isRenewed();
        boolean isCovered =
                (isRenewed() ? options.ttl() : left.plusNanos(validity.driftNanos())).compareTo(nested.ttl()) >= 0;
        if (isCovered && !startsRenewal) {
            return Optional.empty();
        }
        return Optional.of(new LockOptions(
                Durations.max(nested.ttl(), left),
                startsRenewal ? nested.renewal() : options.renewal(),
                options.maxHold().map(longest -> Duration.ofNanos(Math.max(1, remainingHoldNanos(clock.nanoTime())))),
                remainingMinHold(),
                Duration.ZERO,
                options.permits(),
                options.mode()));
    }

    /**
     * Switches to the options of an extension that the store has just confirmed. Their minimum and maximum hold start again. Does
     * nothing if the lease is over.
     */
    synchronized void restart(LockOptions newOptions, long sentNanos) {
        if (phase == Phase.HELD && causeIfExpired().isEmpty()) {
            options = newOptions;
            maxHoldStartNanos = sentNanos;
            minHoldStartNanos = clock.nanoTime();
            nextRenewal.cancel();
        }
    }

    /** The time for which the holder may rely on the lease, also if the machine slept. After zero it stays zero. */
    public synchronized Duration remaining() {
        long nanos = phase == Phase.HELD ? remainingNanos() : 0;
        if (nanos <= 0) {
            return Duration.ZERO;
        }
        Duration byBothClocks = remainingValidity();
        wasCutShort = byBothClocks.isZero();
        return Durations.min(Duration.ofNanos(nanos), byBothClocks);
    }

    /** Returns true once if the wall clock has shortened the present validity by more than the drift. */
    synchronized boolean noticeClockStep() {
        boolean isNew = graceAfterStep.isEmpty() && validity.unseenNanos(clock) > validity.driftNanos();
        if (isNew) {
            graceAfterStep =
                    OptionalLong.of(clock.nanoTime() + remainingValidity().toNanos() / 10);
        }
        return isNew;
    }

    synchronized boolean hasSeenClockStep() {
        return graceAfterStep.isPresent();
    }

    /**
     * Returns the time until only a third of the TTL is left, when a leader must stop. If a step of the wall clock has jumped past
     * that point, the leader first waits a tenth of the remaining validity for the renewal.
     */
    synchronized Duration untilLastThird() {
        long now = clock.nanoTime();
        long third = options.ttl().toNanos() / 3;
        long grace = Math.min(graceAfterStep.orElse(now) - now, validity.remainingNanos(now) - third);
        return Duration.ofNanos(Math.max(remainingValidity().toNanos() - third, grace));
    }

    synchronized boolean wasCutShort() {
        return wasCutShort;
    }

    /** The time for which the store certainly keeps the lock, which may be beyond the maximum hold. */
    synchronized Duration remainingValidity() {
        return Duration.ofNanos(Math.max(0, validity.remainingNanos(clock.nanoTime()) - validity.unseenNanos(clock)));
    }

    /** The time until the holder must stop. It does not read the wall clock. */
    synchronized long remainingNanos() {
        long now = clock.nanoTime();
        return wasCutShort ? 0 : Math.min(validity.remainingNanos(now), remainingHoldNanos(now));
    }

    private synchronized long remainingHoldNanos(long now) {
        return options.maxHold().map(Checks::saturatedNanos).orElse(Long.MAX_VALUE) - (now - maxHoldStartNanos);
    }

    /** The start of the last request that the store has confirmed. */
    synchronized long validityStartNanos() {
        return validity.startNanos();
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
    synchronized boolean mayStillBeUsed() {
        return lossCause
                .filter(cause -> cause == LossCause.CLOSED || cause == LossCause.MAX_HOLD)
                .isPresent();
    }

    /** The outcome of the last release; empty if there was none. */
    public synchronized Optional<ReleaseOutcome> releaseOutcome() {
        return releaseOutcome;
    }

    /** Sets the timer that checks the end of the validity. Does nothing if the lease is over. */
    synchronized void setExpiryCheck(Supplier<LockClock.Scheduled> schedule) {
        if (phase == Phase.HELD) {
            expiryCheck.cancel();
            expiryCheck = schedule.get();
        }
    }

    /** Schedules the next renewal. Does nothing if the lease is over or has no renewal. */
    synchronized void setNextRenewal(Supplier<LockClock.Scheduled> schedule) {
        if (phase == Phase.HELD && options.renewal() == LockOptions.Renewal.AUTOMATIC) {
            nextRenewal.cancel();
            nextRenewal = schedule.get();
        }
    }

    /** Registers a loss action while the lease is held. Returns the cause if the lease is lost already. */
    synchronized Optional<LossCause> addLossAction(Consumer<? super LossCause> action) {
        if (phase == Phase.HELD) {
            lossActions.add(action);
        }
        return phase == Phase.LOST ? lossCause : Optional.empty();
    }

    synchronized void renewalSent() {
        renewalUnanswered = true;
    }

    /**
     * Extends the lease, unless it is lost or has expired. Both are decided in one step, because a lease that was reported as not held
     * must not be held again. Ignores a late answer if the store has confirmed a later request.
     */
    synchronized Renewal renewed(Validity newValidity) {
        Phase next = phase == Phase.HELD && causeIfExpired().isPresent() ? Phase.LOST : phase;
        Duration ttl = Duration.ofNanos(validity.lengthNanos() + validity.driftNanos());
        long marginNanos = remainingValidity().toNanos();
        if (next != Phase.LOST && newValidity.startNanos() - validity.startNanos() >= 0) {
            validity = newValidity;
            graceAfterStep = OptionalLong.empty();
            renewalUnanswered = false;
        }
        return new Renewal(next, ttl, marginNanos);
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
        // Allocates first, so that a full heap cannot leave a loss that is never reported.
        Optional<Loss> loss = Optional.of(new Loss(cause, clock.nanoTime() - startNanos, List.copyOf(lossActions)));
        lossCause = Optional.of(cause);
        endAs(Phase.LOST, loss.get().heldNanos());
        return loss;
    }

    synchronized Optional<Loss> loseIfExpired() {
        return causeIfExpired().flatMap(this::lose);
    }

    /** The cause of the loss if the lease has ended; otherwise empty. */
    private synchronized Optional<LossCause> causeIfExpired() {
        long now = clock.nanoTime();
        if (remainingHoldNanos(now) <= 0) {
            return Optional.of(LossCause.MAX_HOLD);
        }
        if (wasCutShort || validity.remainingNanos(now) <= 0) {
            return Optional.of(renewalUnanswered ? LossCause.UNREACHABLE : LossCause.EXPIRED);
        }
        return Optional.empty();
    }

    /** Marks the lease as lost, because a renewal did not find it in the store. A later release has nothing to do. */
    synchronized Optional<Loss> loseAsNotFound(Ownership found) {
        if (phase != Phase.ENDED) {
            releaseOutcome = Optional.of(ReleaseOutcome.NOT_HELD);
        }
        return lose(causeOf(found));
    }

    private synchronized void endAs(Phase finalPhase, long nanos) {
        phase = finalPhase;
        lossActions.clear();
        heldNanos = nanos;
        expiryCheck.cancel();
        nextRenewal.cancel();
    }

    /**
     * The TTL of a renewal. It covers the rest of the minimum hold, but no more, so that the lock of a process that ends
     * after its minimum hold is soon free.
     */
    synchronized Duration renewalTtl() {
        return Durations.max(remainingMinHold(), options.ttl());
    }

    /** The time until the lock may be released in the store; zero if it may be released now. */
    synchronized Duration remainingMinHold() {
        return Duration.ofNanos(Math.max(0, options.minHold().toNanos() - (clock.nanoTime() - minHoldStartNanos)));
    }

    /**
     * Records the outcome of a release before the end of the minimum hold, although the lock stays taken. Returns the time
     * until the lock may be free; empty if the minimum hold is over, or if the lease was released before.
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
            lossCause = Optional.of(causeOf(found));
        }
        ReleaseOutcome outcome = found == Ownership.HELD ? ReleaseOutcome.RELEASED : ReleaseOutcome.NOT_HELD;
        releaseOutcome = Optional.of(outcome);
        return outcome;
    }

    /** Records a release without a clear answer. Returns the known outcome if there is one. */
    synchronized Optional<ReleaseOutcome> releaseUnknown() {
        Optional<ReleaseOutcome> known = knownOutcome();
        if (known.isEmpty()) {
            releaseOutcome = Optional.of(ReleaseOutcome.UNKNOWN);
        }
        return known;
    }

    /** The outcome of an earlier release; empty if the release must be repeated. */
    synchronized Optional<ReleaseOutcome> knownOutcome() {
        return releaseOutcome.filter(outcome -> outcome != ReleaseOutcome.UNKNOWN);
    }

    /** Returns false if the outcome was published before. */
    synchronized boolean startPublishing(ReleaseOutcome outcome) {
        boolean isNew = !publishedOutcome.equals(Optional.of(outcome));
        publishedOutcome = Optional.of(outcome);
        return isNew;
    }

    private synchronized LossCause causeOf(Ownership found) {
        if (found == Ownership.OTHER_OWNER) {
            return LossCause.TAKEN;
        }
        return remainingNanos() <= 0 || remainingValidity().isZero() ? LossCause.EXPIRED : LossCause.REVOKED;
    }
}
