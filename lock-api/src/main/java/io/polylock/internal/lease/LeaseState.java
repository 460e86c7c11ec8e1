// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.internal.common.LockOptions;
import io.polylock.spi.LockClock;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The state of one lease: first held, then ended by its holder or lost. Thread-safe. Its monitor guards all parts of a
 * lease that change. Nothing inside it blocks or calls the application, but it plans timers there.
 * {@code docs/architecture.md} has the order of the monitors.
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
     * @param phase the phase of the lease afterwards
     * @param ttl the TTL of the request before the renewal
     * @param marginNanos the validity that was left before the renewal
     * @param loss present if the renewal came too late and the loss must be reported
     */
    record Renewal(Phase phase, Duration ttl, long marginNanos, Optional<Loss> loss) {}

    @GuardedBy("this")
    private final LeaseExpiry leaseExpiry;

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

    LeaseState(LeaseExpiry leaseExpiry) {
        this.leaseExpiry = leaseExpiry;
    }

    synchronized Phase phase() {
        return phase;
    }

    synchronized LockOptions options() {
        return leaseExpiry.options();
    }

    /** Replaces the options, unless the lease is over. */
    synchronized void restart(LockOptions options, long sentNanos) {
        if (phase == Phase.HELD && leaseExpiry.causeIfExpired().isEmpty()) {
            leaseExpiry.restart(options, sentNanos);
            nextRenewal.cancel();
        }
    }

    /** The time for which the holder may rely on the lease. */
    public synchronized Duration remaining() {
        return phase == Phase.HELD ? leaseExpiry.remaining() : Duration.ZERO;
    }

    /** The time for which the store certainly keeps the lock, which may be beyond the maximum hold. */
    synchronized Duration remainingValidity() {
        return Duration.ofNanos(leaseExpiry.remainingValidityNanos());
    }

    /** The time until the holder must stop, by the monotonic clock alone. */
    synchronized long remainingNanos() {
        return leaseExpiry.remainingMonotonicNanos();
    }

    synchronized long validityStartNanos() {
        return leaseExpiry.validityStartNanos();
    }

    /** The time between the request that was granted and the end of the lease. */
    synchronized long heldNanos() {
        return heldNanos;
    }

    /** The cause of a loss. A lease can also be lost after it ended, if its release does not find it in the store. */
    synchronized Optional<LossCause> lossCause() {
        return lossCause;
    }

    /**
     * Returns whether the manager itself ended the lease, so that the holder may still work under the protection of the
     * store's record.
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
        if (phase == Phase.HELD && options().renewal() == LockOptions.Renewal.AUTOMATIC) {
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
        leaseExpiry.renewalSent();
    }

    /**
     * Extends the lease, unless it is lost or has expired. Both are decided in one step, because a lease that was reported as not held
     * must not be held again.
     */
    synchronized Renewal renewed(Validity validity) {
        Optional<Loss> loss = loseIfExpired();
        Duration ttl = leaseExpiry.ttl();
        long marginNanos = leaseExpiry.remainingValidityNanos();
        if (phase != Phase.LOST) {
            leaseExpiry.renewed(validity);
        }
        return new Renewal(phase, ttl, marginNanos, loss);
    }

    /** Ends a lease that is held, because its holder releases it. */
    synchronized void end() {
        if (phase == Phase.HELD) {
            endAs(Phase.ENDED);
        }
    }

    /** Marks a lease that is held as lost. Returns empty if it was over before. */
    synchronized Optional<Loss> lose(LossCause cause) {
        if (phase != Phase.HELD) {
            return Optional.empty();
        }
        List<Consumer<? super LossCause>> actions = List.copyOf(lossActions);
        endAs(Phase.LOST);
        lossCause = Optional.of(cause);
        return Optional.of(new Loss(cause, heldNanos, actions));
    }

    synchronized Optional<Loss> loseIfExpired() {
        return leaseExpiry.causeIfExpired().flatMap(this::lose);
    }

    /** Marks the lease as lost, because a renewal did not find it in the store. A later release has nothing to do. */
    synchronized Optional<Loss> loseAsNotFound(Ownership found) {
        Optional<Loss> loss = lose(causeOf(found));
        if (phase == Phase.LOST) {
            releaseOutcome = Optional.of(ReleaseOutcome.NOT_HELD);
        }
        return loss;
    }

    private synchronized void endAs(Phase finalPhase) {
        phase = finalPhase;
        lossActions.clear();
        heldNanos = leaseExpiry.heldNanos();
        expiryCheck.cancel();
        nextRenewal.cancel();
    }

    synchronized Duration renewalTtl() {
        return leaseExpiry.renewalTtl();
    }

    /** The time until the lock may be released in the store; zero if it may be released now. */
    synchronized Duration remainingMinHold() {
        return leaseExpiry.remainingMinHold();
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
        // A lost lease also keeps its lock, because the validity ends before the TTL, which may be the minimum hold.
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
        return leaseExpiry.mayHaveExpired() ? LossCause.EXPIRED : LossCause.REVOKED;
    }
}
