// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.time;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.tck.internal.time.StallDetector.Stalls;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The time that a rule subtracts from the duration of a request contains only stalls. */
class StallDetectorTest {

    /** Returns the stalls in milliseconds after sleeps of the given lengths, each of which should have taken 5 ms. */
    private static long stalledAfter(long... sleeps) {
        Stalls stalls = new Stalls(0, 0);
        for (long sleep : sleeps) {
            stalls = stalls.until(
                    stalls.lastWakeNanos() + Duration.ofMillis(sleep).toNanos());
        }
        return Duration.ofNanos(stalls.sumNanos()).toMillis();
    }

    @Test
    void shortDelaysDoNotCount() {
        assertThat(stalledAfter(5, 6, 54, 54)).isZero();
    }

    @Test
    void eachStallCountsOnce() {
        assertThat(stalledAfter(5, 2_505, 5, 55, 5)).isEqualTo(2_550);
    }
}
