// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.common;

import java.time.Duration;

/**
 * The time that a call gets for its request if its turn comes just before its deadline. When more calls want a lock than it can serve,
 * that is true of every call. With only the rest of the wait, each request would fail, lose its connection and need an undo.
 *
 * @param longestNanos the overtime of all but short waits
 */
public record Overtime(long longestNanos) {

    private static final int PARTS_OF_TIME_LIMIT = 8;

    /** Returns the overtime of a manager whose requests have this timeout. */
    public static Overtime of(Duration timeLimit) {
        return new Overtime(timeLimit.toNanos() / PARTS_OF_TIME_LIMIT);
    }

    /** Returns by how much a request that starts now may outlast a wait. That is zero unless little of the wait remains. */
    public long nanosAfterDeadline(long waitNanos, long remainingNanos) {
        return Math.max(0, Math.min(longestNanos, waitNanos) - Math.max(0, remainingNanos));
    }
}
