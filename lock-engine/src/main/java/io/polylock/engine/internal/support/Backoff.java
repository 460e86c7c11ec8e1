// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import io.polylock.spi.LockClock;
import java.time.Duration;

/** The pauses between attempts to connect. They double, and are random, so that clients do not return together. Not thread-safe. */
public final class Backoff {

    public static final Duration LONGEST = Duration.ofSeconds(5);
    private static final long FIRST_MILLIS = 100;

    private final LockClock clock;
    private long millis = FIRST_MILLIS;

    public Backoff(LockClock clock) {
        this.clock = clock;
    }

    public Duration next() {
        Duration pause = Duration.ofMillis(clock.random().nextLong(millis / 2, millis + 1));
        millis = Math.min(2 * millis, LONGEST.toMillis());
        return pause;
    }

    /** Begins with the shortest pause again. */
    public void reset() {
        millis = FIRST_MILLIS;
    }
}
