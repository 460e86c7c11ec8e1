// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** A flag that clears itself after a time. Thread-safe. */
public final class ExpiringFlag {

    private final AtomicLong endNanos =
            new AtomicLong(Deadline.in(Duration.ZERO).nanos());

    public ExpiringFlag() {}

    public void setFor(Duration time) {
        endNanos.set(Deadline.in(time).nanos());
    }

    /** Returns false, and changes nothing, if the flag is set. */
    public boolean trySetFor(Duration time) {
        long last = endNanos.get();
        return new Deadline(last).hasPassed()
                && endNanos.compareAndSet(last, Deadline.in(time).nanos());
    }

    public boolean isSet() {
        return !new Deadline(endNanos.get()).hasPassed();
    }
}
