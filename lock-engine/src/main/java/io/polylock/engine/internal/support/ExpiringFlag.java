// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** A flag that clears itself after a time. Thread-safe. */
public final class ExpiringFlag {

    private final LockClock clock;
    private final AtomicLong endNanos;

    public ExpiringFlag() {
        this(LockClock.system());
    }

    public ExpiringFlag(LockClock clock) {
        this.clock = clock;
        this.endNanos = new AtomicLong(clock.nanoTime());
    }

    public void setFor(Duration time) {
        endNanos.set(clock.nanoTime() + time.toNanos());
    }

    /** Returns false, and changes nothing, if the flag is set. */
    public boolean trySetFor(Duration time) {
        long last = endNanos.get();
        long now = clock.nanoTime();
        return last - now <= 0 && endNanos.compareAndSet(last, now + time.toNanos());
    }

    public boolean isSet() {
        return endNanos.get() - clock.nanoTime() > 0;
    }
}
