// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.time;

import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.opentest4j.AssertionFailedError;

/**
 * Starts the threads of one test and waits for their results. A virtual clock starts the threads itself, because it moves on only
 * while all threads that it has started are waiting.
 */
public final class WorkerThreads {

    private final TestTime time;
    private final LockClock clock;

    public WorkerThreads(TestTime time) {
        this.time = time;
        this.clock = time.clock();
    }

    public <T> WorkerThread<T> start(Callable<T> work) {
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        Callable<T> announced = () -> {
            thread.complete(Thread.currentThread());
            return work.call();
        };
        CompletableFuture<T> result =
                clock instanceof VirtualClock virtual ? virtual.fork(announced) : startThread(announced);
        return new WorkerThread<>(thread.join(), result);
    }

    private static <T> CompletableFuture<T> startThread(Callable<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Thread thread = new Thread(
                () -> {
                    try {
                        result.complete(work.call());
                    } catch (Throwable failure) {
                        result.completeExceptionally(failure);
                    }
                },
                "tck-worker");
        thread.setDaemon(true);
        thread.start();
        return result;
    }

    /** Returns the result of a thread. Fails if the thread failed or needed more time than the limit. */
    public <T> T join(WorkerThread<T> worker, Duration limit) {
        return join(worker.result(), limit);
    }

    /** Returns the result of a future. Fails if the future failed or needed more time than the limit. */
    public <T> T join(CompletableFuture<T> future, Duration limit) {
        try {
            return await(future, limit);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof TooLateException late) {
                throw late;
            }
            time.requireNoPauseIfUnanswered(e.getCause());
            throw new AssertionError(
                    e.getCause() instanceof AssertionError failed
                            ? failed.getMessage()
                            : "a worker failed: " + e.getCause(),
                    e.getCause());
        }
    }

    /** Returns the exception of a thread that must fail within the timeout. */
    public Throwable failure(WorkerThread<?> worker, Duration limit) {
        return failure(worker.result(), limit);
    }

    /** Returns the exception of a future that must fail within the timeout. */
    public Throwable failure(CompletableFuture<?> future, Duration limit) {
        try {
            Object result = await(future, limit);
            throw new AssertionFailedError("the worker should have failed but returned " + result);
        } catch (ExecutionException e) {
            return e.getCause() == null ? e : e.getCause();
        }
    }

    private <T> T await(CompletableFuture<T> future, Duration limit) throws ExecutionException {
        try {
            return clock instanceof VirtualClock virtual
                    ? virtual.join(future, limit)
                    : future.get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            time.requireNoPause();
            throw new AssertionError("a worker was not done within " + limit, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("the test was interrupted", e);
        }
    }

    public void interrupt(WorkerThread<?> worker) {
        if (clock instanceof VirtualClock virtual) {
            virtual.interrupt(worker.thread());
        } else {
            worker.thread().interrupt();
        }
    }
}
