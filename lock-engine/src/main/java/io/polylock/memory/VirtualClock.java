// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import io.polylock.engine.internal.concurrent.DaemonThreadPools;
import io.polylock.internal.DurationText;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A clock for tests whose time passes only when a test calls {@link #advance}. It runs one scheduled event after
 * another, and continues when all threads that an event woke up have paused or ended. A test of several hours therefore
 * takes milliseconds, and its result does not depend on the speed of the machine. A thread that waits for a lock in a
 * test must be started by {@link #fork}, because the clock does not wait for other threads. Thread-safe.
 */
public final class VirtualClock implements LockClock {

    private final VirtualTime virtualTime = new VirtualTime();
    private final Executor forkPool = new DaemonThreadPools("virtual-clock").open("fork", Integer.MAX_VALUE);

    /** Creates a clock that stands still at the beginning of 2026. */
    public VirtualClock() {}

    @Override
    public long nanoTime() {
        return virtualTime.nanoTime();
    }

    @Override
    public long epochMicros() {
        return virtualTime.epochMicros();
    }

    /**
     * Lets time pass and runs all events that are due.
     *
     * @param duration the time to pass: not negative
     * @throws IllegalStateException if a thread did not pause or end within 30 s of real time
     */
    public void advance(Duration duration) {
        advanceUntil(new CompletableFuture<>(), duration);
    }

    /**
     * Lets time pass until a future is done.
     *
     * @param done the future to wait for
     * @param longest the longest time to pass: not negative
     * @return whether the future is done
     * @throws IllegalStateException if a thread did not pause or end within 30 s of real time, or if the caller is a
     *     thread that the clock waits for
     */
    public boolean advanceUntil(CompletableFuture<?> done, Duration longest) {
        if (longest.isNegative()) {
            throw new IllegalArgumentException(
                    "the time to pass must not be negative but was " + DurationText.exact(longest));
        }
        if (virtualTime.isCallerTracked()) {
            throw new IllegalStateException("a thread that the clock waits for cannot advance it");
        }
        return virtualTime.advanceUntil(done, longest);
    }

    /**
     * Pauses a thread that {@link #fork} started. On any other thread, works like {@link #advance}.
     *
     * @param duration the time to pass: not negative
     * @throws InterruptedException if the thread was interrupted during the pause
     */
    public void pass(Duration duration) throws InterruptedException {
        if (virtualTime.isCallerTracked()) {
            newPause().await(duration);
        } else {
            advance(duration);
        }
    }

    /**
     * Moves the wall clock without the monotonic clock, as an operator or a sleeping machine does.
     *
     * @param offset the time to add, which may be negative
     */
    public void moveWallClock(Duration offset) {
        virtualTime.moveWallClock(offset);
    }

    /**
     * Starts a thread that the clock waits for.
     *
     * @param work the work of the thread
     * @param <T> the type of its result
     * @return a future that completes with the result or the exception of the work
     */
    public <T> CompletableFuture<T> fork(Callable<T> work) {
        CompletableFuture<T> result = new CompletableFuture<>();
        virtualTime.execute(forkPool, () -> {
            try {
                result.complete(work.call());
            } catch (Throwable failure) {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }

    /**
     * Lets time pass until a thread has ended.
     *
     * @param future the future that {@link #fork} returned
     * @param longest the longest time to pass
     * @param <T> the type of the result
     * @return the result
     * @throws ExecutionException if the thread ended by an exception
     * @throws TimeoutException if the thread did not end in time
     */
    public <T> T join(CompletableFuture<T> future, Duration longest) throws ExecutionException, TimeoutException {
        if (!advanceUntil(future, longest)) {
            throw new TimeoutException("the thread did not end within " + DurationText.exact(longest));
        }
        try {
            return future.get(0, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TimeoutException("interrupted");
        }
    }

    /**
     * Interrupts a thread. Time stands still until the thread has reacted.
     *
     * @param thread a thread that {@link #fork} started
     */
    public void interrupt(Thread thread) {
        virtualTime.interrupt(thread);
    }

    @Override
    public Pause newPause() {
        return new VirtualPause(virtualTime);
    }

    @Override
    public Workers newWorkers(String name) {
        return new VirtualWorkers(virtualTime, name);
    }
}
