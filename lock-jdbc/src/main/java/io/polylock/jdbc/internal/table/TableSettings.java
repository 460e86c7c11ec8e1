// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.internal.DurationText;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.Objects;

/**
 * The settings of a backend.
 *
 * @param pollInterval the time between two reads of the locks for which calls wait, on a database that cannot notify
 */
public record TableSettings(LockTable table, Retention retention, Duration pollInterval) {

    private static final Duration DEFAULT_POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration SHORTEST_POLL_INTERVAL = Duration.ofMillis(5);
    private static final Duration LONGEST_POLL_INTERVAL = Duration.ofSeconds(5);

    /**
     * Checks the interval.
     *
     * @throws IllegalArgumentException if it is out of its range
     */
    public TableSettings {
        Objects.requireNonNull(pollInterval, "pollInterval");
        if (pollInterval.compareTo(SHORTEST_POLL_INTERVAL) < 0 || pollInterval.compareTo(LONGEST_POLL_INTERVAL) > 0) {
            throw new IllegalArgumentException(
                    "the poll interval must be 5 ms to 5 s but was " + DurationText.exact(pollInterval));
        }
    }

    public static TableSettings of(LockTable table) {
        return new TableSettings(table, Retention.DEFAULT, DEFAULT_POLL_INTERVAL);
    }

    public TableSettings withRetention(Retention other) {
        return new TableSettings(table, other, pollInterval);
    }

    public TableSettings withPollInterval(Duration other) {
        return new TableSettings(table, retention, other);
    }
}
