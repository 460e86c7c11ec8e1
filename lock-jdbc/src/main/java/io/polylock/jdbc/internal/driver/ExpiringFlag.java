// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;

/** A flag that clears itself after a time. Thread-safe. */
public final class ExpiringFlag {

    private final AtomicReference<Deadline> end = new AtomicReference<>(Deadline.in(Duration.ZERO));

    public void setFor(Duration time) {
        end.set(Deadline.in(time));
    }

    /** Returns false, and changes nothing, if the flag is set. */
    public boolean trySetFor(Duration time) {
        Deadline last = end.get();
        return last.hasPassed() && end.compareAndSet(last, Deadline.in(time));
    }

    public boolean isSet() {
        return !end.get().hasPassed();
    }
}
