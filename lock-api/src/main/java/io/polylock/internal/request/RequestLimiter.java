// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.request;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.internal.support.Futures;
import io.polylock.spi.LockName;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Limits the tasks that run at the same time. The locks with waiting tasks take turns, and the tasks of one lock start in the order of
 * their arrival. A lock gets a further place only while it has fewer than are free, so a busy or blocked one leaves half of them to the
 * others. Thread-safe.
 */
final class RequestLimiter {

    /** The tasks of one lock. */
    private static final class Share {
        final LockName lock;
        final Queue<Supplier<? extends CompletableFuture<?>>> waiting = new ArrayDeque<>(1);
        int running;

        Share(LockName lock) {
            this.lock = lock;
        }
    }

    private record Task(Share share, Supplier<? extends CompletableFuture<?>> start) {}

    private final Executor threads;
    private final IntSupplier limit;

    @GuardedBy("this")
    private final Map<LockName, Share> shares = new HashMap<>();

    @GuardedBy("this")
    private final Set<Share> turns = new LinkedHashSet<>();

    @GuardedBy("this")
    private int running;

    @GuardedBy("this")
    private boolean starting;

    /** @param limit at least one; may change at any time */
    RequestLimiter(Executor threads, IntSupplier limit) {
        this.threads = threads;
        this.limit = limit;
    }

    /** Starts a task on the threads when there is room. It keeps its place until its future is complete. */
    void execute(LockName lock, Supplier<? extends CompletableFuture<?>> task) {
        add(lock, task);
        startWaiting();
    }

    private synchronized void add(LockName lock, Supplier<? extends CompletableFuture<?>> task) {
        Share share = shares.computeIfAbsent(lock, Share::new);
        share.waiting.add(task);
        turns.add(share);
    }

    /** Takes a place for a request of the calling thread, if more are free now than it has taken. */
    synchronized boolean tryEnter(int taken) {
        boolean isFree = taken < limit.getAsInt() - running;
        if (isFree) {
            running++;
        }
        return isFree;
    }

    synchronized int running() {
        return running;
    }

    /** Frees a place. {@link #startWaiting} must follow. */
    synchronized void giveBack() {
        running--;
    }

    private synchronized void giveBack(Share share) {
        giveBack();
        if (--share.running == 0 && share.waiting.isEmpty()) {
            shares.remove(share.lock);
        }
    }

    /** One thread starts the tasks at a time. Otherwise each would start the next on its stack when the threads are closed. */
    void startWaiting() {
        synchronized (this) {
            if (starting || turns.isEmpty()) {
                return;
            }
            starting = true;
        }
        for (Optional<Task> next = next(); next.isPresent(); next = next()) {
            Task task = next.get();
            try {
                threads.execute(() -> run(task));
            } catch (RuntimeException | Error noThread) {
                putBack(task);
                throw noThread;
            }
        }
    }

    /** The next task, or the end of a running one, starts it again. */
    private synchronized void putBack(Task task) {
        add(task.share.lock, task.start);
        giveBack(task.share);
        starting = false;
    }

    private synchronized Optional<Task> next() {
        int free = turns.isEmpty() ? 0 : limit.getAsInt() - running;
        Optional<Share> next =
                free > 0 ? turns.stream().filter(share -> share.running < free).findFirst() : Optional.empty();
        starting = next.isPresent();
        return next.map(this::take);
    }

    private synchronized Task take(Share share) {
        Task task = new Task(share, share.waiting.remove());
        running++;
        share.running++;
        turns.remove(share);
        if (!share.waiting.isEmpty()) {
            turns.add(share);
        }
        return task;
    }

    private void run(Task task) {
        CompletableFuture<?> unused = Futures.started(() -> task.start.get().thenRun(() -> {}))
                .whenComplete((done, failure) -> {
                    giveBack(task.share);
                    startWaiting();
                });
    }
}
