// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.engine.internal.common.EngineSettings;
import java.time.Duration;

/**
 * A series of hand-overs within one manager. Its length is limited, because waiting managers get no chance to acquire
 * the lock in the meantime. It ends when another manager had the lock or could have acquired it.
 *
 * @param handovers the number of hand-overs so far
 * @param startNanos the time of the first one
 */
public record HandoverSeries(int handovers, long startNanos) {

    /** The series of a lease that was not handed over. */
    public static final HandoverSeries NONE = new HandoverSeries(0, 0);

    /** The series after one more hand-over. */
    public HandoverSeries next(long nowNanos) {
        return new HandoverSeries(handovers + 1, handovers == 0 ? nowNanos : startNanos);
    }

    /** This series without any further hand-over. */
    public HandoverSeries ended(long nowNanos) {
        return new HandoverSeries(Integer.MAX_VALUE, next(nowNanos).startNanos);
    }

    /** Returns whether one more hand-over is within the limits. */
    public boolean mayContinue(long nowNanos, EngineSettings engineSettings) {
        Duration maxTime = engineSettings.handovers().maxTime();
        boolean withinLimits =
                handovers < engineSettings.handovers().max() && nowNanos - startNanos < maxTime.toNanos();
        return handovers == 0 || withinLimits;
    }
}
