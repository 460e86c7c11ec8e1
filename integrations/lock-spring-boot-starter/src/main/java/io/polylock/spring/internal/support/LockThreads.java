// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.support;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads of the starter. They end after one idle second. The common pool and the timer of {@code CompletableFuture} are not used,
 * because their threads do not see the classes of the application, or keep them after its end.
 */
public final class LockThreads {

    private static final long IDLE_SECONDS = 1;
    private static final int RELEASE_THREADS = 32;

    /** Waits for the store. Runs no stage of the application, because that may wait for one of the releases. */
    public static final Executor RELEASES = endingWhenIdle(new ThreadPoolExecutor(
            RELEASE_THREADS,
            RELEASE_THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            named("polylock-release")));

    /** Runs stages of the application, which may block, and so has no limit. */
    public static final Executor STAGES = new ThreadPoolExecutor(
            0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), named("polylock-stage"));

    static final ScheduledExecutorService TIMER = timer();

    private LockThreads() {}

    /** Completes normally when the future has ended in any way, or after the limit. */
    public static CompletableFuture<Void> endWithin(CompletableFuture<?> future, Duration limit) {
        CompletableFuture<Void> end = future.handle((value, failure) -> null);
        if (!end.isDone()) {
            Future<?> deadline =
                    TIMER.schedule(() -> end.complete(null), TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
            var _ = end.thenRun(() -> deadline.cancel(false));
        }
        return end;
    }

    private static ScheduledExecutorService timer() {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, named("polylock-wait-timer"));
        timer.setRemoveOnCancelPolicy(true);
        return endingWhenIdle(timer);
    }

    private static <P extends ThreadPoolExecutor> P endingWhenIdle(P pool) {
        pool.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** The threads inherit nothing from the thread that happens to start them. */
    private static ThreadFactory named(String name) {
        return task -> {
            Thread thread = new Thread(null, task, name, 0, false);
            thread.setContextClassLoader(LockThreads.class.getClassLoader());
            thread.setDaemon(true);
            return thread;
        };
    }
}
