// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.internal.DaemonThreads;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Thread pools that are closed together. Their daemon threads start when a task needs them, and end after at most 5 idle
 * seconds. Thread-safe.
 */
public final class DaemonThreadPools {

    private static final long IDLE_SECONDS = 5;
    private static final long FINISH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final String name;
    private final List<ExecutorService> pools = new CopyOnWriteArrayList<>();

    @GuardedBy("this")
    private boolean closed;

    /** @param name the first part of the names of all threads */
    public DaemonThreadPools(String name) {
        this.name = name;
    }

    /** A single thread ends after one idle second, because such a pool only keeps occasional tasks in order. */
    public ExecutorService open(String poolName, int threads) {
        long idleSeconds = threads == 1 ? 1 : IDLE_SECONDS;
        return add(
                poolName,
                new ThreadPoolExecutor(threads, threads, idleSeconds, TimeUnit.SECONDS, new LinkedBlockingQueue<>()));
    }

    /** Starts a thread whenever none is idle. Such a thread ends after one idle second. */
    ExecutorService openUnlimited(String poolName) {
        return add(
                poolName, new ThreadPoolExecutor(0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>()));
    }

    /** Starts a virtual thread for each task. */
    ExecutorService openVirtual(String poolName) {
        ThreadFactory threads = Thread.ofVirtual()
                .name(name + "-" + poolName + "-", 1)
                .inheritInheritableThreadLocals(false)
                .factory();
        return add(Executors.newThreadPerTaskExecutor(threads));
    }

    private ExecutorService add(String poolName, ThreadPoolExecutor pool) {
        pool.setThreadFactory(DaemonThreads.numbered(name + "-" + poolName));
        pool.allowCoreThreadTimeOut(true);
        return add(pool);
    }

    private synchronized ExecutorService add(ExecutorService pool) {
        if (closed) {
            pool.shutdown();
            throw new RejectedExecutionException(name + " is closed");
        }
        pools.add(pool);
        return pool;
    }

    /** Refuses new tasks and pools. Tasks that were accepted before still run. */
    public synchronized void shutdown() {
        closed = true;
        pools.forEach(ExecutorService::shutdown);
    }

    /** Interrupts the running tasks, after {@link #shutdown}. Returns the tasks that never started. */
    public synchronized List<Runnable> shutdownNow() {
        return pools.stream().flatMap(pool -> pool.shutdownNow().stream()).toList();
    }

    /**
     * Gives all tasks one second to finish, then interrupts the running ones and drops the others. An interrupt of the
     * calling thread ends the second early and stays set.
     */
    public void close() {
        shutdown();
        long start = System.nanoTime();
        Interrupts.defer(() -> {
            for (ExecutorService pool : pools) {
                if (!pool.awaitTermination(FINISH_NANOS - (System.nanoTime() - start), TimeUnit.NANOSECONDS)) {
                    return false;
                }
            }
            return true;
        });
        var _ = shutdownNow();
    }
}
