// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.internal.Checks;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The time between two requests for a lock without release signals. It doubles while the same lease holds the lock. It
 * shrinks when the end of the holder's TTL moves, because a lock that changes its holder often is free only for moments.
 * {@link WaitQueues} guards it.
 */
final class PollInterval {

    /** Most stores round a remaining TTL to milliseconds. */
    private static final long ROUNDING_NANOS = Duration.ofMillis(2).toNanos();

    private static final long SECOND_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * Divides the interval when the holder's expiry has moved. The interval doubles after each request, so about four requests fall
     * into each lease.
     */
    private static final int DIVISOR = 16;

    private final EngineSettings.Polling polling;
    private Duration interval;
    private OptionalLong latestExpiry = OptionalLong.empty();
    private long nanosForZero;

    /** True while the store has reported only whole seconds. */
    private boolean countsSeconds = true;

    PollInterval(EngineSettings.Polling polling) {
        this.polling = polling;
        this.interval = polling.first();
    }

    Duration next() {
        Duration current = interval;
        interval = Durations.min(current.multipliedBy(2), polling.max());
        return current;
    }

    /** The store reported this remaining TTL at some time between the request and its answer. */
    void holderSeen(Duration ttl, long sentNanos, long answeredNanos) {
        long ttlNanos = Checks.saturatedNanos(ttl);
        if (ttlNanos == 0 || ttlNanos == Long.MAX_VALUE) {
            // These values do not count down, so they cannot show whether the expiry has moved.
            return;
        }
        countsSeconds &= ttlNanos % SECOND_NANOS == 0;
        long rounding = countsSeconds ? SECOND_NANOS + ROUNDING_NANOS : ROUNDING_NANOS;
        if (latestExpiry.isPresent() && sentNanos + ttlNanos - latestExpiry.getAsLong() > rounding) {
            interval = Durations.max(interval.dividedBy(DIVISOR), polling.first());
        }
        latestExpiry = OptionalLong.of(answeredNanos + ttlNanos);
    }

    /**
     * Returns the time for which the holder keeps the lock without a renewal. A store that rounds down reports zero in the last
     * millisecond. The time doubles with each further zero, because another store may round to seconds or always report zero.
     */
    long nanosUntilExpiry(Optional<Duration> holderTtl) {
        long ttl = holderTtl.map(Checks::saturatedNanos).orElse(Long.MAX_VALUE);
        nanosForZero = ttl > 0
                ? 0
                : Math.min(
                        2 * nanosForZero + ROUNDING_NANOS, 2 * polling.safety().toNanos());
        return Math.max(ttl, nanosForZero);
    }

    void reset() {
        nanosForZero = 0;
        interval = polling.first();
        latestExpiry = OptionalLong.empty();
    }
}
