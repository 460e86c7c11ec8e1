// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Runs each task on an idle thread, or else on a new one. A thread ends after one idle second. The pools of the JDK take a lock to start or
 * end a thread, for which a virtual thread may stand in line. Thread-safe.
 */
final class LockFreePool implements Executor {

    private final ThreadFactory threads;
    private final SynchronousQueue<Runnable> toIdleThread = new SynchronousQueue<>();

    private volatile boolean closed;

    LockFreePool(ThreadFactory threads) {
        this.threads = threads;
    }

    @Override
    public void execute(Runnable task) {
        if (closed) {
            throw new RejectedExecutionException("the pool is closed");
        }
        if (!toIdleThread.offer(task)) {
            threads.newThread(() -> work(task)).start();
        }
    }

    private void work(Runnable first) {
        try {
            for (Runnable task = first; task != null; task = toIdleThread.poll(closed ? 0 : 1, TimeUnit.SECONDS)) {
                task.run();
            }
        } catch (InterruptedException ended) {
            // The next task gets a new thread.
        }
    }

    /** Refuses new tasks, and ends the idle threads. Running tasks continue. */
    void close() {
        closed = true;
        boolean hasIdleThread = true;
        while (hasIdleThread) {
            hasIdleThread = toIdleThread.offer(() -> {});
        }
    }
}
