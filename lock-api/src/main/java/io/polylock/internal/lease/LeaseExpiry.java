// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lease;

import io.polylock.LossCause;
import io.polylock.internal.common.Checks;
import io.polylock.internal.common.Durations;
import io.polylock.internal.common.LockOptions;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Optional;

/**
 * The end of a lease: the end of its validity or of its maximum hold, whichever is earlier, but not before the end of
 * its minimum hold in the store. {@link LeaseState} guards it.
 */
final class LeaseExpiry {

    private final LockClock clock;
    private final long startNanos;
    private long maxHoldStartNanos;
    private long grantedNanos;
    private LockOptions options;
    private Validity validity;
    private boolean renewalUnanswered;

    /** Must be called after the store has granted the lock, because the minimum hold is counted from now. */
    LeaseExpiry(LockClock clock, Validity validity, LockOptions options) {
        this.clock = clock;
        this.startNanos = validity.startNanos();
        this.maxHoldStartNanos = startNanos;
        this.grantedNanos = clock.nanoTime();
        this.options = options;
        this.validity = validity;
    }

    LockOptions options() {
        return options;
    }

    /** Counts the minimum and maximum hold of other options from a request that the store has just confirmed. */
    void restart(LockOptions newOptions, long sentNanos) {
        options = newOptions;
        maxHoldStartNanos = sentNanos;
        grantedNanos = clock.nanoTime();
    }

    void renewalSent() {
        renewalUnanswered = true;
    }

    /** Ignores a late answer if the store has confirmed a later request. */
    void renewed(Validity newValidity) {
        if (newValidity.startNanos() - validity.startNanos() >= 0) {
            validity = newValidity;
            renewalUnanswered = false;
        }
    }

    /** The time for which the holder may rely on the lease, also if the machine slept. */
    Duration remaining() {
        return validity.machineSlept(clock)
                ? Duration.ZERO
                : Duration.ofNanos(Math.max(0, remainingMonotonicNanos() - validity.unseenNanos(clock)));
    }

    /** The remaining time by the monotonic clock alone. */
    long remainingMonotonicNanos() {
        long now = clock.nanoTime();
        return Math.min(validity.remainingNanos(now), remainingHoldNanos(now));
    }

    /** The remaining validity without the limit of the maximum hold. */
    long remainingValidityNanos() {
        return Math.max(0, validity.remainingNanos(clock.nanoTime()) - validity.unseenNanos(clock));
    }

    /** The start of the last request that the store has confirmed. */
    long validityStartNanos() {
        return validity.startNanos();
    }

    /** The time since the request that was granted. */
    long heldNanos() {
        return clock.nanoTime() - startNanos;
    }

    /** The time until the lock may be released in the store; zero if it may be released now. */
    Duration remainingMinHold() {
        return Duration.ofNanos(Math.max(0, options.minHold().toNanos() - (clock.nanoTime() - grantedNanos)));
    }

    /**
     * The TTL of a renewal. It covers the rest of the minimum hold, but no more, so that the lock of a process that ends
     * after its minimum hold is soon free.
     */
    Duration renewalTtl() {
        return Durations.max(remainingMinHold(), options.ttl());
    }

    /** The TTL of the last request that the store has confirmed. */
    Duration ttl() {
        return Duration.ofNanos(validity.lengthNanos() + validity.driftNanos());
    }

    /** The cause of the loss if the lease has ended by the monotonic clock; otherwise empty. */
    Optional<LossCause> causeIfExpired() {
        long now = clock.nanoTime();
        if (remainingHoldNanos(now) <= 0) {
            return Optional.of(LossCause.MAX_HOLD);
        }
        if (validity.remainingNanos(now) <= 0) {
            return Optional.of(renewalUnanswered ? LossCause.UNREACHABLE : LossCause.EXPIRED);
        }
        return Optional.empty();
    }

    /** Returns whether the TTL may have ended in the store, by any of the clocks. */
    boolean mayHaveExpired() {
        return remainingMonotonicNanos() <= 0 || validity.machineSlept(clock);
    }

    private long remainingHoldNanos(long now) {
        return options.maxHold().map(Checks::saturatedNanos).orElse(Long.MAX_VALUE) - (now - maxHoldStartNanos);
    }
}
