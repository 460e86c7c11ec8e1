// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.locks.LockSupport;

/**
 * A pool of threads that all schedules of an exploration use, because new threads for each schedule would be slow. It needs no lock,
 * because only the thread that the schedule lets run uses the pool.
 */
final class WorkerThreads {

    private final Deque<Worker> idle = new ArrayDeque<>();
    private int created;

    /** One thread of the pool. */
    static final class Worker {

        private final WorkerThreads workerThreads;
        private final Thread thread;
        private volatile Runnable next;
        private Runnable onInterrupt = () -> {};

        private Worker(WorkerThreads workerThreads, String name) {
            this.workerThreads = workerThreads;
            this.thread = new Thread(this::work, name) {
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
            thread.setDaemon(true);
        }

        Thread thread() {
            return thread;
        }

        /** Must be called on this thread, before the schedule lets another thread run. */
        void returnToPool() {
            Thread.interrupted();
            workerThreads.idle.push(this);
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
    Worker take() {
        Worker worker = idle.poll();
        if (worker == null) {
            worker = new Worker(this, "model-thread-" + ++created);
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
