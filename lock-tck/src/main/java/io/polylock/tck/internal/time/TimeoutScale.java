// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.time;

import java.time.Duration;

/**
 * The factor in the system property {@code polylock.tck.patience}, which stretches timeouts and TTLs for slow machines. The
 * requirements for the backend stay the same.
 */
public final class TimeoutScale {

    static final String PROPERTY = "polylock.tck.patience";

    private static final double FACTOR = factor(System.getProperty(PROPERTY, "1"));

    private TimeoutScale() {}

    public static Duration stretch(Duration duration) {
        return Duration.ofNanos((long) (duration.toNanos() * FACTOR));
    }

    /** Parses and checks the value of the property. */
    static double factor(String setting) {
        double factor;
        try {
            factor = Double.parseDouble(setting);
        } catch (NumberFormatException e) {
            factor = Double.NaN;
        }
        if (factor >= 1 && factor <= 100) {
            return factor;
        }
        throw new IllegalArgumentException(PROPERTY + " must be a number from 1 to 100 but was: " + setting);
    }
}
