// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.time;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures how long the threads of this JVM wait for a processor, so that a rule does not blame the backend for a busy machine. A
 * thread sleeps for 5 ms again and again; the time by which it wakes too late is the time for which it waited. Thread-safe.
 */
public final class StallDetector implements AutoCloseable {

    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** The delay from which on the machine counts as busy, because another thread may have waited for longer. */
    private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /**
     * The machine also counts as busy if the delays are more than a tenth of the time, because short delays add up in a request that
     * passes through several threads and processes.
     */
    private static final int SHARE_OF_TIME = 10;

    private final Thread thread = new Thread(this::measure, "tck-stall-detector");
    private final long startNanos = System.nanoTime();
    private volatile Stalls stalls = new Stalls(startNanos, 0);
    private volatile long longestDelayNanos;
    private volatile long totalDelayNanos;
    private volatile boolean closed;

    private StallDetector() {}

    public static StallDetector start() {
        StallDetector stallDetector = new StallDetector();
        stallDetector.thread.setDaemon(true);
        stallDetector.thread.start();
        return stallDetector;
    }

    /** Returns true if the machine was so busy that a deadline may have passed for that reason alone. */
    boolean machineWasBusy() {
        return longestDelayNanos() >= STALL_NANOS || totalDelayNanos > (System.nanoTime() - startNanos) / SHARE_OF_TIME;
    }

    Duration longestDelay() {
        return Duration.ofNanos(longestDelayNanos());
    }

    /** Returns the sum of all delays of 50 ms or more, including that of the present sleep. */
    public Duration stalled() {
        return Duration.ofNanos(stalls.until(System.nanoTime()).sumNanos());
    }

    /** Includes the present sleep, because the caller may get a processor before the sleeping thread does. */
    private long longestDelayNanos() {
        long lastWake = stalls.lastWakeNanos();
        return Math.max(System.nanoTime() - lastWake, longestDelayNanos);
    }

    @Override
    public String toString() {
        return "threads waited for a processor for "
                + TestTime.millis(Duration.ofNanos(Math.max(totalDelayNanos, longestDelayNanos())));
    }

    private void measure() {
        long sum = 0;
        while (!closed) {
            LockSupport.parkNanos(INTERVAL_NANOS);
            long now = System.nanoTime();
            Stalls before = stalls;
            long slept = now - before.lastWakeNanos();
            longestDelayNanos = Math.max(longestDelayNanos, slept);
            sum += Math.max(0, slept - INTERVAL_NANOS);
            totalDelayNanos = sum;
            stalls = before.until(now);
        }
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
    }

    /**
     * The stalls up to the end of a sleep. Both values change together, so that no reader counts a stall twice.
     *
     * @param lastWakeNanos the end of the sleep
     * @param sumNanos the sum of the stalls
     */
    record Stalls(long lastWakeNanos, long sumNanos) {

        /** Adds the next sleep, which ends at the given time. */
        Stalls until(long wakeNanos) {
            long delay = wakeNanos - lastWakeNanos - INTERVAL_NANOS;
            return new Stalls(wakeNanos, delay >= STALL_NANOS ? sumNanos + delay : sumNanos);
        }
    }
}
