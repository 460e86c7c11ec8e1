// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

/**
 * The two times between which something happened.
 *
 * @param fromNanos the earliest time
 * @param untilNanos the latest time
 */
record Period(long fromNanos, long untilNanos) {

    boolean overlaps(Period other) {
        return fromNanos <= other.untilNanos && other.fromNanos <= untilNanos;
    }
}
