// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;

/** Writes durations for messages, the same in every locale. */
public final class DurationText {

    private DurationText() {}

    /** For a measured time: {@code 1.0 s} or {@code 250 ms}. */
    public static String rounded(Duration time) {
        BigDecimal seconds = secondsOf(time);
        return isBelowOne(seconds)
                ? plain(seconds.movePointRight(3).setScale(1, RoundingMode.HALF_UP)) + " ms"
                : seconds.setScale(1, RoundingMode.HALF_UP).toPlainString() + " s";
    }

    /** For a setting or its limit, which rounding could make look equal: {@code 29.698 s}, {@code 299 ms} or {@code 365 days}. */
    public static String exact(Duration time) {
        if (time.toDays() > 1 && time.equals(Duration.ofDays(time.toDays()))) {
            return time.toDays() + " days";
        }
        BigDecimal seconds = secondsOf(time);
        return isBelowOne(seconds) ? plain(seconds.movePointRight(3)) + " ms" : plain(seconds) + " s";
    }

    private static BigDecimal secondsOf(Duration time) {
        return BigDecimal.valueOf(time.toSeconds()).add(BigDecimal.valueOf(time.toNanosPart(), 9));
    }

    private static boolean isBelowOne(BigDecimal seconds) {
        return seconds.abs().compareTo(BigDecimal.ONE) < 0;
    }

    private static String plain(BigDecimal number) {
        return number.stripTrailingZeros().toPlainString();
    }
}
