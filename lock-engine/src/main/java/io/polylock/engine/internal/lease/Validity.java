// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.spi.LockClock;
import java.time.Duration;

/**
 * The time for which a holder may rely on a grant or a renewal: the TTL minus the drift, counted on the monotonic clock
 * from before the request was sent. It is shorter by the time that only the wall clock has counted, because
 * the monotonic clock may stop while the machine sleeps.
 *
 * <p>Source: <a href="https://redis.io/docs/latest/develop/use/patterns/distributed-locks/">Redlock</a>, step 3.
 *
 * @param startNanos the start on the monotonic clock
 * @param startMicros the start on the wall clock
 * @param lengthNanos the TTL minus the drift
 * @param driftNanos the allowance for clocks that run at different rates
 */
public record Validity(long startNanos, long startMicros, long lengthNanos, long driftNanos) {

    /** Must be called before the request is sent. */
    public static Validity startingNow(LockClock clock, Duration ttl, EngineSettings engineSettings) {
        long drift = engineSettings.driftNanos(ttl);
        return new Validity(clock.nanoTime(), clock.epochMicros(), ttl.toNanos() - drift, drift);
    }

    long remainingNanos(long nowNanos) {
        return lengthNanos - (nowNanos - startNanos);
    }

    /**
     * The time that only the wall clock counted. It shortens the validity even if it is less than the drift, because
     * the drift is needed for the different rates of the clocks.
     */
    long unseenNanos(LockClock clock) {
        // Rounding to microseconds makes two equal readings differ by up to 1.
        long lead = wallClockLeadMicros(clock) - 1;
        return Math.clamp(lead, 0, Long.MAX_VALUE / 2_000) * 1_000;
    }

    private long wallClockLeadMicros(LockClock clock) {
        // The wall clock is read first, so that a pause of the thread between the readings does not look like a sleep.
        long wallMicros = clock.epochMicros() - startMicros;
        long monotonicMicros = (clock.nanoTime() - startNanos) / 1_000;
        return wallMicros - monotonicMicros;
    }
}
