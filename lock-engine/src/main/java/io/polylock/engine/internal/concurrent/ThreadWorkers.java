// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.internal.DaemonThreads;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;

/** The timer and the thread pools of the system clock. Thread-safe. */
public final class ThreadWorkers implements LockClock.Workers {

    /** The pools that renew, undo or report a loss. A log handler may block, or virtual threads may stand in line for it. */
    private static final List<String> URGENT = List.of("renewal", "step", "request", "caller");

    private final String firstName;
    private final List<LockFreePool> lockFreePools = new CopyOnWriteArrayList<>();
    private final TimerThread timer;
    private final DaemonThreadPools daemonThreadPools;

    public ThreadWorkers(String name) {
        firstName = name;
        daemonThreadPools = new DaemonThreadPools(name);
        ThreadFactory threads = DaemonThreads.numbered(name + "-timer");
        timer = new TimerThread(LockClock.system(), task -> threads.newThread(SafeLog.withoutBlocking(task)));
    }

    @Override
    public LockClock.Scheduled after(Duration delay, Runnable task) {
        return timer.after(delay, task);
    }

    @Override
    public Executor lane(String name, int threads) {
        Executor plain = daemonThreadPools.open(name, threads);
        Executor pool = task -> plain.execute(() -> {
            FullHeap.awaitRoom();
            task.run();
        });
        return withoutWaitForLog(name, pool);
    }

    private static Executor withoutWaitForLog(String name, Executor pool) {
        return URGENT.stream().anyMatch(name::startsWith) ? task -> pool.execute(SafeLog.withoutBlocking(task)) : pool;
    }

    @Override
    public Executor unlimitedLane(String name) {
        return withoutWaitForLog(name, daemonThreadPools.openUnlimited(name));
    }

    @Override
    public Executor lockFreeLane(String name) {
        ThreadFactory threads = DaemonThreads.numbered(firstName + "-" + name);
        LockFreePool pool = new LockFreePool(task -> threads.newThread(SafeLog.withoutBlocking(task)));
        lockFreePools.add(pool);
        return pool;
    }

    @Override
    public Executor virtualLane(String name) {
        return daemonThreadPools.openVirtual(name);
    }

    @Override
    public void close() {
        timer.close();
        lockFreePools.forEach(LockFreePool::close);
        daemonThreadPools.close();
    }
}
