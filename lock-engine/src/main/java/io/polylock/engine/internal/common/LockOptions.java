// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.common;

import io.polylock.LockMode;
import io.polylock.internal.Checks;
import io.polylock.internal.DurationText;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The options of a lock. Each value is checked at once. The combination is checked when the lock is used, because an
 * application may set the values in any order.
 */
public record LockOptions(
        Duration ttl,
        Renewal renewal,
        Optional<Duration> maxHold,
        Duration minHold,
        Duration minValidity,
        int permits,
        LockMode mode) {

    public enum Renewal {
        /** The manager renews the lease after each third of the TTL. */
        AUTOMATIC,
        /** The lease ends with its TTL. */
        NONE
    }

    public static final LockOptions DEFAULTS = new LockOptions(
            Duration.ofSeconds(30),
            Renewal.AUTOMATIC,
            Optional.empty(),
            Duration.ZERO,
            Duration.ZERO,
            1,
            LockMode.WRITE);

    public LockOptions {
        Checks.ttl(ttl);
        Checks.permits(permits);
        if (Objects.requireNonNull(mode, "mode") == LockMode.READ && permits > 1) {
            throw new IllegalArgumentException(
                    "a lock cannot have both the mode READ and " + permits + " permits; remove one of these options");
        }
        Objects.requireNonNull(renewal, "renewal");
        Checks.notNegative("minimum validity", minValidity);
        Checks.notNegative("minimum hold", minHold);
        if (minHold.compareTo(Checks.LARGEST_TTL) > 0) {
            throw new IllegalArgumentException("the minimum hold must be at most "
                    + DurationText.exact(Checks.LARGEST_TTL) + " but was " + DurationText.exact(minHold));
        }
        maxHold.ifPresent(longest -> {
            if (longest.isNegative() || longest.isZero()) {
                throw new IllegalArgumentException(
                        "the maximum hold must be positive but was " + DurationText.exact(longest));
            }
        });
    }

    public LockOptions withTtl(Duration newTtl) {
        return new LockOptions(newTtl, renewal, maxHold, minHold, minValidity, permits, mode);
    }

    public LockOptions withRenewal(Renewal newRenewal) {
        return new LockOptions(ttl, newRenewal, maxHold, minHold, minValidity, permits, mode);
    }

    public LockOptions withMaxHold(Duration longest) {
        return new LockOptions(ttl, renewal, Optional.of(longest), minHold, minValidity, permits, mode);
    }

    public LockOptions withMinValidity(Duration least) {
        return new LockOptions(ttl, renewal, maxHold, minHold, least, permits, mode);
    }

    public LockOptions withMinHold(Duration shortest) {
        return new LockOptions(ttl, renewal, maxHold, shortest, minValidity, permits, mode);
    }

    public LockOptions withPermits(int count) {
        return new LockOptions(ttl, renewal, maxHold, minHold, minValidity, count, mode);
    }

    public LockOptions withMode(LockMode newMode) {
        return new LockOptions(ttl, renewal, maxHold, minHold, minValidity, permits, newMode);
    }

    /** Returns the options as a key of a map. The generated {@code equals} would keep the class loader, as in {@code LockName}. */
    public List<Object> asKey() {
        return List.of(ttl, renewal, maxHold, minHold, minValidity, permits, mode);
    }

    public boolean hasPermits() {
        return permits > 1;
    }

    public boolean isExclusive() {
        return !hasPermits() && mode == LockMode.WRITE;
    }

    /** The TTL of requests. It covers the minimum hold, so that the lock is kept even if the process ends early. */
    public Duration requestTtl() {
        return Durations.max(ttl, minHold);
    }

    /** Refuses combinations with which no lease could be valid. */
    public void checkTogether(EngineSettings engineSettings) {
        if (renewal == Renewal.AUTOMATIC && ttl.compareTo(Checks.SMALLEST_RENEWED_TTL) < 0) {
            throw new IllegalArgumentException(
                    "a TTL with renewal must be at least " + DurationText.exact(Checks.SMALLEST_RENEWED_TTL)
                            + " but was " + DurationText.exact(ttl) + "; withoutRenewal() allows less");
        }
        maxHold.filter(longest -> longest.compareTo(minHold) < 0).ifPresent(longest -> {
            throw new IllegalArgumentException("a minimum hold of " + DurationText.exact(minHold)
                    + " is longer than the maximum hold of " + DurationText.exact(longest));
        });
        Duration valid = requestTtl().minusNanos(engineSettings.driftNanos(requestTtl()));
        Duration longest = maxHold.filter(hold -> hold.compareTo(valid) < 0).orElse(valid);
        if (minValidity.compareTo(longest) > 0) {
            throw new IllegalArgumentException("a minimum validity of " + DurationText.exact(minValidity)
                    + " is not possible: with a TTL of " + DurationText.exact(requestTtl())
                    + maxHold.map(hold -> " and a maximum hold of " + DurationText.exact(hold))
                            .orElse("") + " it is at most " + DurationText.exact(longest));
        }
    }
}
