// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** The clocks, timers and threads of the JVM. Thread-safe. */
public final class SystemClock implements LockClock {

    public static final LockClock INSTANCE = new SystemClock();

    private SystemClock() {}

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long epochMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    @Override
    public Pause newPause() {
        return new SemaphorePause();
    }

    @Override
    public Workers newWorkers(String name) {
        return EngineProvider.find().newWorkers(name);
    }

    private static final class SemaphorePause implements Pause {

        private final Semaphore wakeUps = new Semaphore(0);

        @Override
        public void await(Duration longest) throws InterruptedException {
            long nanos = Math.max(0, Checks.saturatedNanos(longest));
            if (nanos == Long.MAX_VALUE) {
                wakeUps.acquire(); // A timeout of centuries would still cost a virtual thread a timer.
            } else if (!wakeUps.tryAcquire(nanos, TimeUnit.NANOSECONDS)) {
                return;
            }
            wakeUps.drainPermits();
        }

        @Override
        public void wake() {
            // Keeps one permit at most, because a semaphore throws an Error beyond 2^31 permits.
            wakeUps.drainPermits();
            wakeUps.release();
        }
    }
}
