// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.LossCause;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Decides whether one lease is still held, and remembers how it has ended. {@link ActiveLease} acts on these decisions.
 *
 * <p>A lease starts as {@code HELD}, and lasts as long as its {@link LeaseTime}. It becomes {@code ENDED} by {@link #end} if its holder
 * is done in time, or else {@code LOST} by {@link #lose}. Both are final.
 *
 * <p>Thread-safe without a lock, because the holder may be a virtual thread, for which no renewal may wait. Each change replaces an
 * immutable snapshot, and starts again if another thread was faster.
 */
public final class LeaseState {

    enum Phase {
        HELD,
        ENDED,
        LOST
    }

    /** A loss that must be reported, with the loss actions of the holder. */
    record Loss(LossCause cause, long heldNanos, List<Consumer<? super LossCause>> actions) {}

    /**
     * The effect of a renewal that the store has confirmed.
     *
     * @param phase the phase of the lease afterwards; LOST also if the loss is not reported yet
     * @param ttl the TTL of the request before the renewal
     * @param marginNanos the validity that was left before the renewal
     */
    record Renewal(Phase phase, Duration ttl, long marginNanos) {}

    /** A loss action, and those that were registered before it. */
    private record Actions(Consumer<? super LossCause> last, Optional<Actions> earlier) {}

    private record Snapshot(
            Phase phase, LeaseTime time, Optional<Actions> actions, Optional<LossCause> lossCause, long heldNanos) {

        Snapshot with(LeaseTime newTime) {
            return new Snapshot(phase, newTime, actions, lossCause, heldNanos);
        }

        /** Returns whether the lease is held, by the monotonic clock. */
        boolean lasts() {
            return phase == Phase.HELD && time.remainingNanos() > 0;
        }

        List<Consumer<? super LossCause>> actionsInOrder() {
            List<Consumer<? super LossCause>> newestFirst = new ArrayList<>();
            for (Optional<Actions> next = actions; next.isPresent(); next = next.get().earlier) {
                newestFirst.add(next.get().last);
            }
            return List.copyOf(newestFirst.reversed());
        }
    }

    private final long startNanos;
    private final AtomicReference<Snapshot> current;

    LeaseState(LeaseTime time) {
        this.startNanos = time.validity().startNanos();
        this.current = new AtomicReference<>(new Snapshot(Phase.HELD, time, Optional.empty(), Optional.empty(), 0));
    }

    private Snapshot snapshot() {
        return Objects.requireNonNull(current.get());
    }

    Phase phase() {
        return snapshot().phase;
    }

    LeaseTime time() {
        return snapshot().time;
    }

    // While the lease is held

    /** Returns the time for which the holder may rely on the lease, by both clocks. Once it is zero, it stays zero. */
    public Duration remaining() {
        while (true) {
            Snapshot now = snapshot();
            Duration remaining = now.phase == Phase.HELD ? now.time.remaining() : Duration.ZERO;
            if (!remaining.isZero() || keepOver(now)) {
                return remaining;
            }
        }
    }

    /** Returns whether the lease is held, without reading the wall clock. Once it is false, it stays false. */
    boolean lasts() {
        while (true) {
            Snapshot now = snapshot();
            boolean lasts = now.lasts();
            if (lasts || keepOver(now)) {
                return lasts;
            }
        }
    }

    /** Keeps a renewal from reviving a lease that a thread has found without time. Returns false if the snapshot is outdated. */
    private boolean keepOver(Snapshot over) {
        return over.phase != Phase.HELD
                || over.time.seenEnd().isPresent()
                || current.compareAndSet(over, over.with(over.time.seenOver()));
    }

    /** Returns true if the wall clock has shortened the present validity, and no earlier call has noticed that. */
    boolean noticeClockStep() {
        for (Snapshot now = snapshot(); now.time.hasNewClockStep(); now = snapshot()) {
            if (current.compareAndSet(now, now.with(now.time.clockStepSeen()))) {
                return true;
            }
        }
        return false;
    }

    void stopRenewal() {
        current.updateAndGet(now -> now.with(now.time.withoutRenewal()));
    }

    /** Switches to the options of an extension that the store has just confirmed. Does nothing if the lease is over. */
    void switchOptions(LockOptions options, long sentNanos) {
        current.updateAndGet(now -> now.lasts() ? now.with(now.time.switchedTo(options, sentNanos)) : now);
    }

    void renewalSent() {
        current.updateAndGet(now -> now.with(now.time.renewalSent()));
    }

    /**
     * Starts a new validity after the store has confirmed a renewal. If the lease has expired before, it stays over, because its
     * holder may have been told so.
     */
    Renewal renewed(Validity newValidity) {
        while (true) {
            Snapshot now = snapshot();
            Phase phaseAfter = now.phase == Phase.HELD && !now.lasts() ? Phase.LOST : now.phase;
            Validity old = now.time.validity();
            Duration previousTtl = Duration.ofNanos(old.lengthNanos() + old.driftNanos());
            Renewal renewal = new Renewal(
                    phaseAfter, previousTtl, now.time.remainingValidity().toNanos());
            if (phaseAfter == Phase.LOST
                    ? keepOver(now)
                    : current.compareAndSet(now, now.with(now.time.renewed(newValidity)))) {
                return renewal;
            }
        }
    }

    /** Registers a loss action while the lease is held. Returns the cause if the lease is lost already. */
    Optional<LossCause> addLossAction(Consumer<? super LossCause> action) {
        for (Snapshot now = snapshot(); now.phase == Phase.HELD; now = snapshot()) {
            Optional<Actions> more = Optional.of(new Actions(action, now.actions));
            if (current.compareAndSet(now, new Snapshot(now.phase, now.time, more, now.lossCause, now.heldNanos))) {
                return Optional.empty();
            }
        }
        return phase() == Phase.LOST ? lossCause() : Optional.empty();
    }

    // End and loss

    /** Ends a lease that is held, because its holder releases it. One that has expired stays as it is, until {@link #lose}. */
    void end() {
        while (true) {
            Snapshot now = snapshot();
            if (now.lasts() ? current.compareAndSet(now, ended(now, Phase.ENDED, now.lossCause)) : keepOver(now)) {
                return;
            }
        }
    }

    /** Marks a lease that is held as lost. Returns empty if it was over before. */
    Optional<Loss> lose(LossCause cause) {
        for (Snapshot now = snapshot(); now.phase == Phase.HELD; now = snapshot()) {
            Snapshot lost = ended(now, Phase.LOST, Optional.of(cause));
            // The loss is allocated before the phase changes. Otherwise a full heap could end the lease without a
            // report.
            Optional<Loss> loss = Optional.of(new Loss(cause, lost.heldNanos, now.actionsInOrder()));
            if (current.compareAndSet(now, lost)) {
                return loss;
            }
        }
        return Optional.empty();
    }

    /** Has no lambda, because one whose first use meets a full heap may fail for as long as the JVM runs. */
    Optional<Loss> loseIfExpired() {
        Optional<LossCause> cause = phase() != Phase.HELD || lasts() ? Optional.empty() : time().causeIfExpired();
        return cause.isPresent() ? lose(cause.get()) : Optional.empty();
    }

    private Snapshot ended(Snapshot held, Phase phase, Optional<LossCause> cause) {
        return new Snapshot(
                phase, held.time, Optional.empty(), cause, held.time.clock().nanoTime() - startNanos);
    }

    /** The store does not have the lease. If the lock is free although the lease is still valid, it counts as revoked. */
    LossCause causeIfNotFound(Ownership found) {
        if (found == Ownership.OTHER_OWNER) {
            return LossCause.TAKEN;
        }
        return time().remaining().isZero() ? LossCause.EXPIRED : LossCause.REVOKED;
    }

    /** Records that a lease which has ended was lost before, because its release did not find it in the store. */
    void notFoundByRelease(Ownership found) {
        Optional<LossCause> cause = Optional.of(causeIfNotFound(found));
        current.updateAndGet(
                now -> new Snapshot(now.phase, now.time, now.actions, now.lossCause.or(() -> cause), now.heldNanos));
    }

    /** The time since the request that was granted. */
    public Duration age() {
        return Duration.ofNanos(time().clock().nanoTime() - startNanos);
    }

    /** The time between the request that was granted and the end of the lease. */
    long heldNanos() {
        return snapshot().heldNanos;
    }

    /** Returns whether the holder has ended the lease less than this time ago. */
    public boolean hasEndedWithin(long nanos) {
        Snapshot now = snapshot();
        return now.phase == Phase.ENDED && now.time.clock().nanoTime() - startNanos - now.heldNanos < nanos;
    }

    /** The cause of a loss. A lease can also be lost after it ended, if its release does not find it in the store. */
    Optional<LossCause> lossCause() {
        return snapshot().lossCause;
    }

    /**
     * Returns whether the manager has ended the lease, by closing or at the maximum hold. The holder may then still be working, so the
     * lock is left to its TTL.
     */
    boolean holderMayStillWork() {
        return lossCause()
                .filter(cause -> cause == LossCause.CLOSED || cause == LossCause.MAX_HOLD)
                .isPresent();
    }
}
