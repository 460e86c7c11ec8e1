// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import io.polylock.LockException;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Runs the engine's code for virtual threads. A virtual thread that has blocked continues only when a carrier is free, which has no time
 * limit. Meanwhile it keeps its monitors, its connection, and its place in the line for either. So it must have none that a renewal needs.
 * It only adds a task to a queue without a lock, and parks until the result is there. Thread-safe.
 *
 * <p>One platform thread at a time <em>serves</em> the queue. Its tasks do not block, unless they first {@link #leaveQueue}. For a
 * caller that is a platform thread itself, each method but {@link #add} runs the task at once.
 */
public final class VirtualCallers implements Executor {

    /** The work for which a caller waits has its own limits. A park without a timeout is also cheaper. */
    private static final Duration UNTIL_DONE = Duration.ofSeconds(Long.MAX_VALUE);

    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    private final LockClock clock;
    private final SafeTimer timer;
    private final Executor threads;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isServed = new AtomicBoolean();

    private volatile Optional<Thread> server = Optional.empty();

    public VirtualCallers(LockClock clock, SafeTimer timer) {
        this.clock = clock;
        this.timer = timer;
        this.threads = timer.workers().lockFreeLane("caller");
    }

    /** Returns whether the calling thread must leave the engine's code to another one. */
    public boolean mustHandOff() {
        return Thread.currentThread().isVirtual() && !isServer();
    }

    /** Runs a task that does not block, and does not wait for it. The tasks of a thread start in their order. */
    @Override
    public void execute(Runnable task) {
        if (mustHandOff()) {
            add(task);
        } else {
            task.run();
        }
    }

    /** Adds a task to the queue, on any thread. The steps of a call stay on one thread this way, which is faster than a pool. */
    public void add(Runnable task) {
        tasks.add(task);
        startServer();
    }

    /** Runs a task that does not block, and waits for its end. */
    public void run(Runnable task) {
        if (mustHandOff()) {
            CompletableFuture<Boolean> ended = start(() -> {
                task.run();
                return CompletableFuture.completedFuture(true);
            });
            boolean _ = Futures.resultOf(awaitEnd(ended, () -> {}));
        } else {
            task.run();
        }
    }

    /**
     * Starts work that does not block. A virtual thread gets a future of its own, because a thread that waits for a future or adds a
     * stage may run its other stages.
     */
    public <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> work) {
        if (!mustHandOff()) {
            return work.get();
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        execute(() -> Futures.startInto(result, work));
        return result;
    }

    /**
     * Waits until a future is complete, and returns it. An interrupt stays set.
     *
     * @param onInterrupt a task that does not block, and may end the work
     */
    public <T> CompletableFuture<T> awaitEnd(CompletableFuture<T> result, Runnable onInterrupt) {
        Futures.awaitEnd(result, clock, UNTIL_DONE, _ -> execute(onInterrupt));
        if (result.state() == CompletableFuture.State.FAILED && isForCaller(result.exceptionNow())) {
            var _ = result.exceptionNow().fillInStackTrace();
        }
        return result;
    }

    /** These exceptions need the stack trace of the call. Any other keeps that of its origin. */
    private static boolean isForCaller(Throwable failure) {
        return failure instanceof LockException || failure instanceof InterruptedException;
    }

    /**
     * Lets the task of the calling thread block, by leaving the queue to another thread. Returns false if the calling thread does not
     * serve the queue, or if tasks wait, which that would delay.
     */
    public boolean leaveQueue() {
        boolean leaves = isServer() && tasks.isEmpty();
        if (leaves) {
            stopServing();
        }
        return leaves;
    }

    private boolean isServer() {
        Optional<Thread> serving = server;
        return serving.isPresent() && serving.get().equals(Thread.currentThread());
    }

    /** Runs the tasks that wait for a thread on the calling one. Must be called after the pools have ended. */
    public void close() {
        startServer();
    }

    private void startServer() {
        if (!isServed.get() && !tasks.isEmpty() && isServed.compareAndSet(false, true)) {
            try {
                threads.execute(this::serve);
            } catch (RejectedExecutionException closed) {
                serve();
            } catch (RuntimeException | Error noThread) {
                startLater();
            }
        }
    }

    /** If the JVM cannot start the timer either, the caller serves the queue itself, so that no call is lost. */
    private void startLater() {
        isServed.set(false);
        boolean isPlanned = BestEffort.isolate(
                Level.DEBUG,
                "no thread for the calls of virtual threads",
                () -> timer.after(RETRY_DELAY, this::startServer));
        if (!isPlanned && isServed.compareAndSet(false, true)) {
            serve();
        }
    }

    private void serve() {
        try {
            server = Optional.of(Thread.currentThread());
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                BestEffort.isolate(Level.WARNING, "a call of a virtual thread failed", task);
                if (!isServer()) {
                    return;
                }
            }
        } catch (OutOfMemoryError heapIsFull) {
            // Another thread continues with the tasks.
        }
        stopServing();
    }

    /** A task that was added meanwhile has not started a server, so this does. */
    private void stopServing() {
        server = Optional.empty();
        isServed.set(false);
        startServer();
    }
}
