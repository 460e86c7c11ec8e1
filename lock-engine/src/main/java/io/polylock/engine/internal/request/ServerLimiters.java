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
        first.execute(slot.lockName(), age, () -> startOrMove(slot, first, age, task));
    }

    /** Starts a task on the calling thread. Returns false if its server has no room, or other tasks wait. */
    public boolean tryExecuteHere(Slot slot, Supplier<Age> age, Supplier<? extends CompletableFuture<?>> task) {
        return limiterOf(slot).tryExecuteHere(slot.lockName(), age, task);
    }

    private CompletableFuture<?> startOrMove(
            Slot slot, RequestLimiter first, Supplier<Age> age, Supplier<? extends CompletableFuture<?>> task) {
        // The lock may have moved meanwhile, or its server was not known. Its undo would need room on the present
        // server.
        RequestLimiter present = limiterOf(slot);
        if (present.equals(first)) {
            return task.get();
        }
        present.execute(slot.lockName(), age, task);
        return CompletableFuture.completedFuture(true);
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

    /** Places that a caller has taken for requests of its own. */
    public record Places(List<RequestLimiter> limiters) {

        public int count() {
            return limiters.size();
        }

        /** Must be called once. */
        public void giveBack() {
            limiters.forEach(RequestLimiter::giveBack);
            limiters.stream().distinct().forEach(RequestLimiter::startWaiting);
        }
    }

    /** Takes places that are free now, for the slots before the first one that would get more than half of them. */
    public Places takeFreePlaces(List<Slot> slots) {
        List<RequestLimiter> limitersOfSlots =
                slots.stream().map(this::limiterOf).toList();
        Places places = new Places(new ArrayList<>(slots.size()));
        for (RequestLimiter limiter : limitersOfSlots) {
            if (!limiter.tryEnter(places.count())) {
                break;
            }
            places.limiters.add(limiter);
        }
        return places;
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
