// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.internal.DaemonThreads;
import io.polylock.internal.SystemClock;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The clocks, timers, threads and random numbers of a manager. Applications use {@link #system()}, and tests can use
 * {@code io.polylock.memory.VirtualClock}, whose time passes only when a test demands it. Only tests should implement
 * this interface, because any version may add methods. Thread-safe.
 */
public interface LockClock {

    /** Returns the clocks and threads of the JVM. */
    static LockClock system() {
        return SystemClock.INSTANCE;
    }

    /** Returns the monotonic clock in nanoseconds. Only differences between two values have a meaning. */
    long nanoTime();

    /**
     * Returns the wall clock in microseconds since 1970. It may jump, so the manager uses it only to end a validity
     * earlier.
     */
    long epochMicros();

    /** Creates a pause for one thread. */
    Pause newPause();

    /**
     * Creates a timer and a source of thread pools.
     *
     * @param name the first part of the names of their threads
     */
    Workers newWorkers(String name);

    /**
     * Starts a daemon thread that ends with its task.
     *
     * @param name the name of the thread
     */
    default void startThread(String name, Runnable task) {
        DaemonThreads.create(name, task).start();
    }

    /** Returns the random numbers that spread polls and renewals, for the calling thread. They are not used for owner tokens. */
    default Random random() {
        return ThreadLocalRandom.current();
    }

    /** Lets a thread wait for a wake-up or for the end of a time. Only one thread may wait at the same time. */
    interface Pause {

        /**
         * Waits for a wake-up. Returns at once if there was a wake-up since the last wait.
         *
         * @param longest the longest time to wait; zero or less does not wait
         * @throws InterruptedException if the thread was interrupted
         */
        void await(Duration longest) throws InterruptedException;

        /** Ends the current wait, or the next one if no thread waits. */
        void wake();
    }

    /** A task that is scheduled for later. */
    @FunctionalInterface
    interface Scheduled {

        /** Prevents the start of the task. Does nothing if it has started. */
        void cancel();
    }

    /** A timer and thread pools. Their daemon threads start when they are needed. */
    interface Workers extends AutoCloseable {

        /**
         * Schedules a task on the thread of the timer. Does nothing after {@link #close()}.
         *
         * @param delay the time until the task starts; zero or less starts it at once
         * @param task must not block or throw
         */
        Scheduled after(Duration delay, Runnable task);

        /**
         * Creates a thread pool that starts its tasks in order. It rejects tasks after {@link #close()}.
         *
         * @param name the second part of the names of its threads
         * @param threads the largest number of threads
         */
        Executor lane(String name, int threads);

        /**
         * Creates a thread pool without a limit, which uses an idle thread if it has one.
         *
         * @param name the second part of the names of its threads
         */
        default Executor unlimitedLane(String name) {
            return lane(name, Integer.MAX_VALUE);
        }

        /**
         * Creates a thread pool without a limit that takes no lock, so that a virtual thread can use it without delaying others.
         * {@link #close()} need not wait for its tasks.
         *
         * @param name the second part of the names of its threads
         */
        default Executor lockFreeLane(String name) {
            return unlimitedLane(name);
        }

        /**
         * Creates a pool that starts a virtual thread for each task. By default, it has ordinary threads.
         *
         * @param name the second part of the names of its threads
         */
        default Executor virtualLane(String name) {
            return unlimitedLane(name);
        }

        /** Drops scheduled tasks, gives the thread pools one second to finish their tasks, and then interrupts them. */
        @Override
        void close();
    }
}
