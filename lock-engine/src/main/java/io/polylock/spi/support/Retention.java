// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import io.polylock.internal.DurationText;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/**
 * The time for which a store keeps the last fencing token of a lock after its last lease. Immutable.
 *
 * @param duration 1 second to 30 days
 */
public record Retention(Duration duration) {

    /** The name of the URL option, whose value is in milliseconds. */
    public static final String OPTION = "retention";

    private static final Duration SHORTEST = Duration.ofSeconds(1);
    private static final Duration LONGEST = Duration.ofDays(30);

    /** One hour. */
    public static final Retention DEFAULT = new Retention(Duration.ofHours(1));

    /**
     * Checks the range.
     *
     * @throws IllegalArgumentException if the duration is out of its range
     */
    public Retention {
        Objects.requireNonNull(duration, "retention");
        if (duration.compareTo(SHORTEST) < 0 || duration.compareTo(LONGEST) > 0) {
            throw new IllegalArgumentException(
                    "the retention must be 1 second to 30 days but was " + DurationText.exact(duration));
        }
    }

    /**
     * Returns the retention in the options of a URL, or the default.
     *
     * @throws IllegalArgumentException if the option is invalid
     */
    public static Retention of(Map<String, String> options) {
        String text = options.getOrDefault(OPTION, Long.toString(DEFAULT.duration.toMillis()));
        long millis = text.matches("[0-9]{1,10}") ? Long.parseLong(text) : -1;
        if (millis < SHORTEST.toMillis() || millis > LONGEST.toMillis()) {
            throw new IllegalArgumentException("option 'retention', in ms, must be " + SHORTEST.toMillis() + " to "
                    + LONGEST.toMillis() + " (30 days)");
        }
        return new Retention(Duration.ofMillis(millis));
    }
}
