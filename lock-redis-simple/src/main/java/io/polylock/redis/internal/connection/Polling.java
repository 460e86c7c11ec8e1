// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

/** Repeats a query in the background. It has its own thread, so that a silent server delays no other query. Thread-safe. */
public final class Polling implements AutoCloseable {

    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(1);

    private final BackendThreads threads;
    private final String job;
    private final Duration interval;
    private final Runnable query;
    private final AtomicBoolean started = new AtomicBoolean();
    private final LockClock.Pause pause;
    private volatile boolean closed;

    /**
     * Starts no thread yet.
     *
     * @param job a part of the name of the thread
     * @param interval the time before each query
     */
    public Polling(BackendThreads threads, String job, Duration interval, Runnable query) {
        this.threads = threads;
        this.job = job;
        this.interval = interval;
        this.query = query;
        this.pause = threads.clock().newPause();
    }

    /** Starts the queries, unless they are running. If no thread can be started, a later call tries again. */
    public void start() {
        if (!started.get() && started.compareAndSet(false, true)) {
            started.set(threads.tryExecute(job, FullHeap.repeating(this::repeat)));
        }
    }

    /** Does not wait for a query that is under way. */
    @Override
    public void close() {
        closed = true;
        pause.wake();
    }

    private void repeat() {
        for (Duration next = interval; !isClosedWithin(next); ) {
            boolean answered =
                    BestEffort.isolate(Level.DEBUG, "a query for the current master failed; it is repeated", query);
            next = answered ? interval : PAUSE_AFTER_FAILURE;
        }
    }

    private boolean isClosedWithin(Duration time) {
        try {
            pause.await(time);
        } catch (InterruptedException _) {
            // the thread must not end while requests rely on its results
        }
        return closed;
    }
}
