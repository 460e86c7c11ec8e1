// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import io.polylock.spi.Deadline;
import java.time.Duration;

/**
 * The times at which Redisson looks for another connection, if one was broken or none was free. The first delay is 25 ms, each
 * further one is four times as long, and the last attempt ends at the deadline.
 *
 * @param end the deadline
 * @param retries the number of attempts after the first one
 */
record RetrySchedule(Deadline end, int retries) {

    private static final long FIRST_MILLIS = 25;

    /** Redisson adds its timeouts up as {@code int}. */
    private static final int LONGEST_TIMEOUT_MILLIS = 86_400_000;

    static RetrySchedule until(Deadline end) {
        long left = timeoutMillis(end);
        int retries = 0;
        while (left > plannedMillis(retries + 1)) {
            left -= plannedMillis(retries);
            retries++;
        }
        return new RetrySchedule(end, retries);
    }

    /** The timeout of an attempt. That of the last one is the remaining time, because Redisson's timers are late. */
    Duration delay(int attempt) {
        long left = timeoutMillis(end);
        return Duration.ofMillis(attempt < retries ? Math.min(left, plannedMillis(attempt)) : left);
    }

    /** The remaining time as a timeout of Redisson: at least 1 ms, at most a day. */
    static int timeoutMillis(Deadline end) {
        return Math.clamp(end.remainingMillis(), 1, LONGEST_TIMEOUT_MILLIS);
    }

    private static long plannedMillis(int attempt) {
        return FIRST_MILLIS << (2 * attempt);
    }
}
