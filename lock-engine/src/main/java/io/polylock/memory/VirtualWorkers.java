// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.concurrent.DaemonThreadPools;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;

/** A timer and thread pools whose tasks run in {@link VirtualTime}. Thread-safe. */
final class VirtualWorkers implements LockClock.Workers {

    private final VirtualTime virtualTime;
    private final DaemonThreadPools daemonThreadPools;
    private final List<VirtualPool> pools = new CopyOnWriteArrayList<>();
    private volatile boolean closed;

    VirtualWorkers(VirtualTime virtualTime, String name) {
        this.virtualTime = virtualTime;
        this.daemonThreadPools = new DaemonThreadPools(name);
    }

    @Override
    public LockClock.Scheduled after(Duration delay, Runnable task) {
        return virtualTime.schedule(delay, () -> {
            if (!closed) {
                task.run();
            }
        });
    }

    @Override
    public Executor lane(String name, int threads) {
        VirtualPool pool = new VirtualPool(virtualTime, daemonThreadPools.open(name, threads), threads);
        pools.add(pool);
        return pool;
    }

    @Override
    public void close() {
        closed = true;
        daemonThreadPools.shutdown();
        virtualTime.awaitOthersPaused();
        virtualTime.tasksDropped(daemonThreadPools.shutdownNow().size());
        pools.forEach(VirtualPool::clear);
    }

    /**
     * A pool that starts a task only when one of its threads is free. Waiting tasks are not tracked, because a thread
     * that they wait for may be paused, and time must pass to end the pause.
     */
    private static final class VirtualPool implements Executor {

        private final VirtualTime virtualTime;
        private final ExecutorService pool;

        @GuardedBy("this")
        private final Queue<Runnable> waiting = new ArrayDeque<>();

        @GuardedBy("this")
        private int freeThreads;

        VirtualPool(VirtualTime virtualTime, ExecutorService pool, int threads) {
            this.virtualTime = virtualTime;
            this.pool = pool;
            this.freeThreads = threads;
        }

        @Override
        public synchronized void execute(Runnable task) {
            if (freeThreads == 0 && !pool.isShutdown()) {
                waiting.add(task);
                return;
            }
            virtualTime.execute(pool, () -> runWithSuccessors(task));
            freeThreads--;
        }

        /** Runs a task, and then the waiting tasks. */
        private void runWithSuccessors(Runnable first) {
            Optional<Runnable> next = Optional.of(first);
            while (next.isPresent()) {
                try {
                    next.get().run();
                } catch (RuntimeException | Error e) {
                    Thread thread = Thread.currentThread();
                    thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
                }
                next = takeWaiting();
            }
        }

        private synchronized Optional<Runnable> takeWaiting() {
            Optional<Runnable> next = Optional.ofNullable(waiting.poll());
            if (next.isEmpty()) {
                freeThreads++;
            }
            return next;
        }

        private synchronized void clear() {
            waiting.clear();
        }
    }
}
