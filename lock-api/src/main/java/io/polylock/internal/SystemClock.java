// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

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
        Instant now = Instant.now();
        return now.getEpochSecond() * 1_000_000 + now.getNano() / 1_000;
    }

    @Override
    public Pause newPause() {
        return new ParkingPause();
    }

    @Override
    public Workers newWorkers(String name) {
        return EngineProvider.find().newWorkers(name);
    }

    private static final class ParkingPause implements Pause {

        private final AtomicBoolean isWoken = new AtomicBoolean();
        private volatile Optional<Thread> waiter = Optional.empty();

        @Override
        public void await(Duration longest) throws InterruptedException {
            long nanos = Checks.saturatedNanos(longest);
            waiter = Optional.of(Thread.currentThread());
            try {
                if (nanos == Long.MAX_VALUE) {
                    while (!takeWakeUp()) {
                        LockSupport.park(this); // A timeout of centuries would still cost a virtual thread a timer.
                    }
                    return;
                }
                long start = System.nanoTime();
                for (long left = nanos; !takeWakeUp() && left > 0; left = nanos - (System.nanoTime() - start)) {
                    LockSupport.parkNanos(this, left);
                }
            } finally {
                waiter = Optional.empty();
            }
        }

        private boolean takeWakeUp() throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            return isWoken.get() && isWoken.getAndSet(false);
        }

        @Override
        public void wake() {
            isWoken.set(true);
            Optional<Thread> thread = waiter;
            if (thread.isPresent()) {
                LockSupport.unpark(thread.get());
            }
        }
    }
}
