// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.request;

import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.support.Futures;
import io.polylock.engine.internal.support.QueueOrder.Age;
import io.polylock.engine.internal.support.RequestLimiter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Limits the requests of one kind that are in flight without a thread of the application. Each server has its own
 * {@link RequestLimiter}, so that a silent one cannot take the places of the others. Thread-safe.
 */
public final class ServerLimiters {

    /** The number of places. At least one; may change at any time. */
    public interface Limit {
        /**
         * Returns the places of a server now.
         *
         * @param unassigned the requests in flight whose server was not known, and may turn out to be this one
         */
        int of(String server, int unassigned);
    }

    private final Store store;
    private final RequestLimiter ofUnknownServer;
    private final Function<String, RequestLimiter> newLimiter;
    private final Function<String, RequestLimiter> newBlockingLimiter;
    private final Map<String, RequestLimiter> limiters = new ConcurrentHashMap<>();
    private final Map<String, RequestLimiter> blockingLimiters = new ConcurrentHashMap<>();

    /**
     * Starts no thread yet.
     *
     * @param limit applies to the requests that the backend can send without blocking
     * @param blockingLimit applies to the others, each of which needs a thread
     * @param threads returns the executor for each new limiter
     */
    public ServerLimiters(Store store, Limit limit, int blockingLimit, Supplier<Executor> threads) {
        this.store = store;
        String unknown = Store.UNKNOWN_SERVER;
        this.ofUnknownServer = new RequestLimiter(threads.get(), () -> limit.of(unknown, 0));
        this.limiters.put(unknown, ofUnknownServer);
        this.newLimiter =
                server -> new RequestLimiter(threads.get(), () -> limit.of(server, ofUnknownServer.running()));
        this.newBlockingLimiter = _ -> new RequestLimiter(threads.get(), () -> blockingLimit);
    }

    /** Starts a task on the threads when the server of its slot has room. It keeps its place until its future is complete. */
    public void execute(Slot slot, Supplier<? extends CompletableFuture<?>> task) {
        execute(slot, () -> Age.FRESH, task);
    }

    /**
     * Does the same for a task with a deadline.
     *
     * @param age must not enter a monitor
     */
    public void execute(Slot slot, Supplier<Age> age, Supplier<? extends CompletableFuture<?>> task) {
        RequestLimiter first = limiterOf(slot);
        first.execute(slot.lockName(), age, () -> {
            // The lock may have moved meanwhile, or its server was not known. Its undo would need room on the present
            // server.
            RequestLimiter present = limiterOf(slot);
            if (present.equals(first)) {
                return task.get();
            }
            present.execute(slot.lockName(), age, task);
            return CompletableFuture.completedFuture(true);
        });
    }

    /** Does the same as {@link #execute}, and returns the result of the task. */
    public <T> CompletableFuture<T> submit(Slot slot, Supplier<? extends CompletableFuture<T>> task) {
        CompletableFuture<CompletableFuture<T>> started = new CompletableFuture<>();
        execute(slot, () -> {
            CompletableFuture<T> result = Futures.started(task);
            started.complete(result);
            return result;
        });
        return started.thenCompose(result -> result);
    }

    /**
     * Runs requests of the calling thread in places that are free now.
     *
     * @param requests gets the slots before the first one that would get more than half of the free places
     */
    public <T> T runInFreePlaces(List<Slot> slots, Function<List<Slot>, T> requests) {
        List<RequestLimiter> taken = new ArrayList<>();
        try {
            for (Slot slot : slots) {
                RequestLimiter limiter = limiterOf(slot);
                if (!limiter.tryEnter(taken.size())) {
                    break;
                }
                taken.add(limiter);
            }
            return requests.apply(slots.subList(0, taken.size()));
        } finally {
            taken.forEach(RequestLimiter::giveBack);
            taken.stream().distinct().forEach(RequestLimiter::startWaiting);
        }
    }

    /** The number of locks whose requests wait for a place at a server. */
    public int waitingLocks(String server) {
        RequestLimiter limiter = limiters.get(server);
        return limiter == null ? 0 : limiter.waitingLocks();
    }

    private RequestLimiter limiterOf(Slot slot) {
        String server = store.serverOf(slot.storedName());
        return store.asyncRequests().isPresent()
                ? limiters.computeIfAbsent(server, newLimiter)
                : blockingLimiters.computeIfAbsent(server, newBlockingLimiter);
    }
}
