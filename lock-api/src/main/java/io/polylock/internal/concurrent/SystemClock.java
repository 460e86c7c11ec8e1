// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.concurrent;

import io.polylock.internal.common.Checks;
import io.polylock.internal.support.DaemonThreads;
import io.polylock.internal.support.FullHeap;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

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
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    @Override
    public Pause newPause() {
        return new SemaphorePause();
    }

    @Override
    public Workers newWorkers(String name) {
        return new ThreadWorkers(name);
    }

    private static final class SemaphorePause implements Pause {

        private final Semaphore wakeUps = new Semaphore(0);

        @Override
        public void await(Duration longest) throws InterruptedException {
            if (wakeUps.tryAcquire(Math.max(0, Checks.saturatedNanos(longest)), TimeUnit.NANOSECONDS)) {
                wakeUps.drainPermits();
            }
        }

        @Override
        public void wake() {
            // Keeps one permit at most, because a semaphore throws an Error beyond 2^31 permits.
            wakeUps.drainPermits();
            wakeUps.release();
        }
    }

    private static final class ThreadWorkers implements Workers {

        private final TimerThread timer;
        private final DaemonThreadPools daemonThreadPools;

        ThreadWorkers(String name) {
            daemonThreadPools = new DaemonThreadPools(name);
            ThreadFactory threads = DaemonThreads.numbered(name + "-timer");
            timer = new TimerThread(INSTANCE, task -> threads.newThread(SafeLog.withoutBlocking(task)));
        }

        @Override
        public Scheduled after(Duration delay, Runnable task) {
            return timer.after(delay, task);
        }

        @Override
        public Executor lane(String name, int threads) {
            Executor plain = daemonThreadPools.open(name, threads);
            Executor pool = task -> plain.execute(() -> {
                FullHeap.awaitRoom();
                task.run();
            });
            return name.startsWith("renewal") ? task -> pool.execute(SafeLog.withoutBlocking(task)) : pool;
        }

        @Override
        public Executor unlimitedLane(String name) {
            return daemonThreadPools.openUnlimited(name);
        }

        @Override
        public void close() {
            timer.close();
            daemonThreadPools.close();
        }
    }
}
