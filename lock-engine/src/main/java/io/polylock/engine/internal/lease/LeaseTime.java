// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.LossCause;
import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.internal.Checks;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * How long a lease lasts: until the end of its {@link Validity} or of its maximum hold, whichever is earlier. Immutable.
 *
 * <p>The validity is measured on the monotonic clock, which may stand still while the machine sleeps. So the time that the holder
 * sees is also shortened if the wall clock has run ahead, which is called a step of the wall clock.
 *
 * @param causeOfExpiry the cause of the loss if the validity ends now; an unreachable store while a renewal has no answer
 * @param seenEnd present once a thread has seen that the time is over. It then stays over, even if a clock goes back
 * @param leaderGraceEndNanos after a step of the wall clock, a leader waits for a renewal until this time. Empty without a step since
 *     the last renewal
 */
record LeaseTime(
        LockClock clock,
        LockOptions options,
        Validity validity,
        long maxHoldStartNanos,
        long minHoldStartNanos,
        LossCause causeOfExpiry,
        Optional<LossCause> seenEnd,
        OptionalLong leaderGraceEndNanos) {

    /** Must be called after the store has granted the lock, because the minimum hold is counted from now. */
    static LeaseTime granted(LockClock clock, Validity validity, LockOptions options) {
        return new LeaseTime(
                clock,
                options,
                validity,
                validity.startNanos(),
                clock.nanoTime(),
                LossCause.EXPIRED,
                Optional.empty(),
                OptionalLong.empty());
    }

    // Options

    /** The TTL that the application has chosen. That of the first request may be longer, because of a minimum hold. */
    Duration ttl() {
        return options.ttl();
    }

    boolean isRenewed() {
        return options.renewal() == LockOptions.Renewal.AUTOMATIC;
    }

    LeaseTime withoutRenewal() {
        return withOptions(options.withRenewal(LockOptions.Renewal.NONE), maxHoldStartNanos, minHoldStartNanos);
    }

    /** The options of an extension that the store has just confirmed. Their minimum and maximum hold start again. */
    LeaseTime switchedTo(LockOptions newOptions, long sentNanos) {
        return withOptions(newOptions, sentNanos, clock.nanoTime());
    }

    private LeaseTime withOptions(LockOptions newOptions, long maxHoldStart, long minHoldStart) {
        return new LeaseTime(
                clock, newOptions, validity, maxHoldStart, minHoldStart, causeOfExpiry, seenEnd, leaderGraceEndNanos);
    }

    /**
     * A thread that holds this lease locks it again with other options. Returns the options that satisfy both calls, or empty if the
     * present ones do. They have the longer TTL, and renewal if either call has it. The minimum and maximum hold keep their ends.
     */
    Optional<LockOptions> optionsForNestedCall(LockOptions nested) {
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

    // Remaining time

    /** The time for which the holder may rely on the lease, by both clocks. */
    Duration remaining() {
        long nanos = remainingNanos();
        return nanos <= 0 ? Duration.ZERO : Durations.min(Duration.ofNanos(nanos), remainingValidity());
    }

    /** The time until the validity or the maximum hold ends, by the monotonic clock alone. Timers and timeouts use it. */
    long remainingNanos() {
        long now = clock.nanoTime();
        return seenEnd.isPresent() ? 0 : Math.min(validity.remainingNanos(now), remainingMaxHoldNanos(now));
    }

    /** The time for which the store certainly keeps the lock, by both clocks. It may go beyond the maximum hold. */
    Duration remainingValidity() {
        return Duration.ofNanos(Math.max(0, validity.remainingNanos(clock.nanoTime()) - validity.unseenNanos(clock)));
    }

    private long remainingMaxHoldNanos(long now) {
        Optional<Duration> maxHold = options.maxHold();
        return (maxHold.isPresent() ? Checks.saturatedNanos(maxHold.get()) : Long.MAX_VALUE)
                - (now - maxHoldStartNanos);
    }

    /** The time until the lock may be released in the store; zero if it may be released now. */
    Duration remainingMinHold() {
        if (options.minHold().isZero()) {
            return Duration.ZERO;
        }
        return Duration.ofNanos(Math.max(0, options.minHold().toNanos() - (clock.nanoTime() - minHoldStartNanos)));
    }

    /** Returns the cause of the loss if the maximum hold or the validity is over. */
    Optional<LossCause> causeIfExpired() {
        long now = clock.nanoTime();
        if (seenEnd.isPresent()) {
            return seenEnd;
        }
        if (remainingMaxHoldNanos(now) <= 0) {
            return Optional.of(LossCause.MAX_HOLD);
        }
        return validity.remainingNanos(now) <= 0 ? Optional.of(causeOfExpiry) : Optional.empty();
    }

    /** A thread has found no time left, by either clock. */
    LeaseTime seenOver() {
        return with(validity, causeOfExpiry, Optional.of(causeIfExpired().orElse(causeOfExpiry)), leaderGraceEndNanos);
    }

    // Steps of the wall clock

    /** Returns true if the wall clock has shortened the validity by more than the drift, and no thread has noticed that. */
    boolean hasNewClockStep() {
        return !hasSeenClockStep() && validity.unseenNanos(clock) > validity.driftNanos();
    }

    LeaseTime clockStepSeen() {
        long graceEndNanos = clock.nanoTime() + remainingValidity().toNanos() / 10;
        return with(validity, causeOfExpiry, seenEnd, OptionalLong.of(graceEndNanos));
    }

    boolean hasSeenClockStep() {
        return leaderGraceEndNanos.isPresent();
    }

    /**
     * Returns the time until only a third of the TTL is left, when a leader must stop. If a step of the wall clock has jumped past
     * that point, the leader first waits a tenth of the remaining validity for the renewal.
     */
    Duration untilLastThird() {
        long now = clock.nanoTime();
        long third = options.ttl().toNanos() / 3;
        long untilGraceEnds = leaderGraceEndNanos.orElse(now) - now;
        long byMonotonicClock = validity.remainingNanos(now) - third;
        long byBothClocks = remainingValidity().toNanos() - third;
        return Duration.ofNanos(Math.max(byBothClocks, Math.min(untilGraceEnds, byMonotonicClock)));
    }

    // Renewal

    /**
     * The TTL of a renewal. It covers the rest of the minimum hold, but no more, so that the lock of a process that ends
     * after its minimum hold is soon free.
     */
    Duration renewalTtl() {
        return Durations.max(remainingMinHold(), options.ttl());
    }

    LeaseTime renewalSent() {
        return with(validity, LossCause.UNREACHABLE, seenEnd, leaderGraceEndNanos);
    }

    /** If the store has already confirmed a later request, the validity of that one stays. */
    LeaseTime renewed(Validity newValidity) {
        boolean isLatestRequest = newValidity.startNanos() - validity.startNanos() >= 0;
        return isLatestRequest ? with(newValidity, LossCause.EXPIRED, seenEnd, OptionalLong.empty()) : this;
    }

    private LeaseTime with(Validity newValidity, LossCause cause, Optional<LossCause> end, OptionalLong graceEndNanos) {
        return new LeaseTime(
                clock, options, newValidity, maxHoldStartNanos, minHoldStartNanos, cause, end, graceEndNanos);
    }
}
