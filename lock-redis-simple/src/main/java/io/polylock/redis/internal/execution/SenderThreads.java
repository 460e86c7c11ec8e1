// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs the senders of one queue, so that a request does not wait for the start of a thread. The JVM starts one thread at a time, which
 * takes seconds if processor time is short and the application starts many. Thread-safe.
 *
 * <p>The first thread stays from one renewal to the next. While it is busy, further threads are started in the background, and the
 * thread that is free first runs the sender.
 */
final class SenderThreads implements Executor, AutoCloseable {

    /** Longer than the usual time between two renewals. */
    static final Duration KEEP_ALIVE = Duration.ofMinutes(1);

    private final BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>();
    private final AtomicInteger unfinished = new AtomicInteger();
    private final ThreadPoolExecutor first;
    private final ThreadPoolExecutor further;
    private final Executor starter;

    /**
     * Starts no thread yet.
     *
     * @param starter starts the further threads
     */
    SenderThreads(ThreadFactory threads, Executor starter) {
        this.first = new ThreadPoolExecutor(0, 1, KEEP_ALIVE.toNanos(), TimeUnit.NANOSECONDS, waiting, threads);
        this.further =
                new ThreadPoolExecutor(0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), threads);
        this.starter = starter;
    }

    @Override
    public void execute(Runnable sender) {
        Runnable counted = () -> {
            try {
                sender.run();
            } finally {
                unfinished.decrementAndGet();
            }
        };
        try {
            first.execute(counted);
        } catch (OutOfMemoryError noThread) {
            if (waiting.remove(counted)) {
                throw new RejectedExecutionException(noThread);
            }
        }
        if (unfinished.incrementAndGet() > 1 && !further.getQueue().offer(this::runWaiting)) {
            tryExecute(starter, this::startFurther);
        }
    }

    private void startFurther() {
        if (!waiting.isEmpty()) {
            tryExecute(further, this::runWaiting);
        }
    }

    private void runWaiting() {
        Optional.ofNullable(waiting.poll()).ifPresent(Runnable::run);
    }

    private static void tryExecute(Executor executor, Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException | OutOfMemoryError ignored) {
            // the first thread runs the sender when it is free
        }
    }

    /** Accepts no more senders. Those that were accepted still run. */
    @Override
    public void close() {
        first.shutdown();
        further.shutdown();
    }
}
