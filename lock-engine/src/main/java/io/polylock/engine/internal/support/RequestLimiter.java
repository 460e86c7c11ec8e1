// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.QueueOrder.Age;
import io.polylock.spi.LockName;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Limits the tasks that run at the same time. The locks with waiting tasks take turns, and the tasks of one lock start in the order of
 * their arrival. A lock gets a further place only while it has fewer than are free, so a busy or blocked one leaves half of them to the
 * others. Under overload, {@link QueueOrder} reverses both orders. Thread-safe.
 */
public final class RequestLimiter {

    /** The tasks of one lock. */
    private static final class Share {
        final LockName lock;
        final Deque<Task> waiting = new ArrayDeque<>(1);
        int running;

        Share(LockName lock) {
            this.lock = lock;
        }
    }

    private record Task(Share share, Supplier<Age> age, Supplier<? extends CompletableFuture<?>> start) {}

    private final Executor threads;
    private final IntSupplier limit;
    private final Supplier<Optional<Task>> nextTask = this::next;

    @GuardedBy("this")
    private final Map<LockName, Share> shares = new HashMap<>();

    @GuardedBy("this")
    private final Deque<Share> turns = new ArrayDeque<>();

    @GuardedBy("this")
    private final QueueOrder queueOrder = new QueueOrder();

    @GuardedBy("this")
    private int running;

    @GuardedBy("this")
    private boolean starting;

    /**
     * Starts no thread yet.
     *
     * @param limit at least one; may change at any time
     */
    public RequestLimiter(Executor threads, IntSupplier limit) {
        this.threads = threads;
        this.limit = limit;
    }

    /** Starts a task on the threads when there is room. It keeps its place until its future is complete. */
    public void execute(LockName lock, Supplier<Age> age, Supplier<? extends CompletableFuture<?>> task) {
        add(lock, age, task);
        startWaiting();
    }

    /** Starts a task on the calling thread. Returns false if there is no room, or other tasks wait. */
    public boolean tryExecuteHere(LockName lock, Supplier<Age> age, Supplier<? extends CompletableFuture<?>> task) {
        Optional<Task> first = takeIfFirst(lock, age, task);
        first.ifPresent(this::run);
        return first.isPresent();
    }

    private synchronized Optional<Task> takeIfFirst(
            LockName lock, Supplier<Age> age, Supplier<? extends CompletableFuture<?>> task) {
        int free = turns.isEmpty() ? limit.getAsInt() - running : 0;
        if (free <= 0) {
            return Optional.empty();
        }
        Share share = shares.computeIfAbsent(lock, Share::new);
        if (share.running >= free) {
            return Optional.empty();
        }
        Optional<Task> first = Optional.of(new Task(share, age, task));
        running++;
        share.running++;
        return first;
    }

    private synchronized void add(LockName lock, Supplier<Age> age, Supplier<? extends CompletableFuture<?>> task) {
        Share share = shares.computeIfAbsent(lock, Share::new);
        if (share.waiting.isEmpty()) {
            turns.add(share);
        }
        share.waiting.add(new Task(share, age, task));
    }

    /** Takes a place for a request of the calling thread, if more are free now than it has taken. */
    public synchronized boolean tryEnter(int taken) {
        boolean isFree = taken < limit.getAsInt() - running;
        if (isFree) {
            running++;
        }
        return isFree;
    }

    /** Reports that a task has run out of time. The limiter notices that itself if the task ends at its deadline. */
    public synchronized void taskExpired() {
        if (!turns.isEmpty()) {
            queueOrder.requestExpired();
        }
    }

    /** The number of locks that have a waiting task. */
    public synchronized int waitingLocks() {
        return turns.size();
    }

    public synchronized int running() {
        return running;
    }

    /** Frees a place. {@link #startWaiting} must follow. */
    public synchronized void giveBack() {
        running--;
    }

    private synchronized void giveBack(Task task) {
        if (FullHeap.get(task.age) == Age.EXPIRED) {
            taskExpired();
        }
        Share share = task.share;
        giveBack();
        if (--share.running == 0 && share.waiting.isEmpty()) {
            shares.remove(share.lock);
        }
    }

    /** One thread starts the tasks at a time. Otherwise each would start the next on its stack when the threads are closed. */
    public void startWaiting() {
        synchronized (this) {
            if (starting || turns.isEmpty()) {
                return;
            }
            starting = true;
        }
        for (Optional<Task> next = FullHeap.get(nextTask); next.isPresent(); next = FullHeap.get(nextTask)) {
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
        add(task.share.lock, task.age, task.start);
        giveBack(task);
        starting = false;
    }

    private synchronized Optional<Task> next() {
        int free = turns.isEmpty() ? 0 : limit.getAsInt() - running;
        if (turns.isEmpty()) {
            queueOrder.queueEmptied();
        }
        boolean takesNewest = free > 0
                && queueOrder.takesNewest(turns.element().waiting.element().age.get());
        Optional<Task> next = takesNewest
                ? take(free, turns.descendingIterator(), Deque::removeLast)
                : take(free, turns.iterator(), Deque::removeFirst);
        starting = next.isPresent();
        return next;
    }

    private synchronized Optional<Task> take(int free, Iterator<Share> order, Function<Deque<Task>, Task> removal) {
        while (free > 0 && order.hasNext()) {
            Share share = order.next();
            if (share.running < free) {
                Task task = removal.apply(share.waiting);
                running++;
                share.running++;
                order.remove();
                if (!share.waiting.isEmpty()) {
                    turns.add(share);
                }
                return Optional.of(task);
            }
        }
        return Optional.empty();
    }

    private static CompletableFuture<?> started(Task task) {
        try {
            return task.start.get();
        } catch (Throwable e) { // Code in another JVM language may also throw checked exceptions.
            return CompletableFuture.failedFuture(e);
        }
    }

    private void run(Task task) {
        CompletableFuture<?> _ = started(task).whenComplete((_, _) -> {
            giveBack(task);
            startWaiting();
        });
    }
}
