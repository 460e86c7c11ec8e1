// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.time;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** A real clock whose wall clock a rule can change, as an operator or the suspension of a machine does. Thread-safe. */
final class ShiftedClock implements LockClock {

    private final LockClock real;
    private final AtomicLong offsetMicros = new AtomicLong();

    ShiftedClock(LockClock real) {
        this.real = real;
    }

    void moveWallClock(Duration offset) {
        offsetMicros.addAndGet(offset.toNanos() / 1_000);
    }

    @Override
    public long nanoTime() {
        return real.nanoTime();
    }

    @Override
    public long epochMicros() {
        return real.epochMicros() + offsetMicros.get();
    }

    @Override
    public Pause newPause() {
        return real.newPause();
    }

    @Override
    public Workers newWorkers(String name) {
        return real.newWorkers(name);
    }
}
