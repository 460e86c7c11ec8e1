// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * A pool of threads that all schedules of an exploration use, because new threads for each schedule would be slow. It needs no lock,
 * because only the thread that the schedule lets run uses the pool.
 */
final class WorkerThreads {

    /** The kinds of threads. */
    enum Kind {
        PLATFORM,
        VIRTUAL
    }

    private final Map<Kind, Deque<Worker>> idle =
            Map.of(Kind.PLATFORM, new ArrayDeque<>(), Kind.VIRTUAL, new ArrayDeque<>());
    private int created;

    /** One thread of the pool. */
    static final class Worker {

        private final Deque<Worker> pool;
        private final Thread thread;
        private volatile Runnable next;
        private Runnable onInterrupt = () -> {};

        private Worker(Deque<Worker> pool, Kind kind, String name) {
            this.pool = pool;
            this.thread =
                    kind == Kind.VIRTUAL ? Thread.ofVirtual().name(name).unstarted(this::work) : platformThread(name);
        }

        private Thread platformThread(String name) {
            Thread platform = new Thread(this::work, name) {
                // Tells the schedule about an interrupt by another thread, so that it ends a wait.
                @Override
                public void interrupt() {
                    if (equals(currentThread())) {
                        super.interrupt();
                    } else {
                        onInterrupt.run();
                    }
                }
            };
            platform.setDaemon(true);
            return platform;
        }

        Thread thread() {
            return thread;
        }

        /** Must be called on this thread, before the schedule lets another thread run. */
        void returnToPool() {
            Thread.interrupted();
            pool.push(this);
        }

        private void work() {
            while (true) {
                Runnable work = next;
                if (work == null) {
                    LockSupport.park(this);
                } else {
                    next = null;
                    work.run();
                }
            }
        }
    }

    /** Takes an idle thread out of the pool, or creates one. */
    Worker take(Kind kind) {
        Worker worker = idle.get(kind).poll();
        if (worker == null) {
            worker = new Worker(idle.get(kind), kind, "model-thread-" + ++created);
            worker.thread.start();
        }
        return worker;
    }

    static void run(Worker worker, Runnable work, Runnable onInterrupt) {
        worker.onInterrupt = onInterrupt;
        worker.next = work;
        LockSupport.unpark(worker.thread);
    }
}
