// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import java.time.Duration;

/** A flag that clears itself some time after it was last set. Thread-safe. */
public final class ExpiringFlag {

    private final long durationNanos;
    private volatile long endNanos = System.nanoTime();

    public ExpiringFlag(Duration duration) {
        this.durationNanos = duration.toNanos();
    }

    public void set() {
        endNanos = System.nanoTime() + durationNanos;
    }

    public boolean isSet() {
        return endNanos - System.nanoTime() > 0;
    }
}
