// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.request;

import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.VirtualCallers;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends requests, with or without blocking the calling thread. The engine has one path for both, because a sender that has blocked returns
 * a future that is complete. Thread-safe.
 */
public final class RequestSender {

    /** Below this number of requests in flight, a thread that waits for the answer is cheaper than three further thread switches. */
    private static final int FEW_REQUESTS = 4;

    private final Store store;
    private final Optional<ServerLimiters> requestThreads;
    private final Optional<VirtualCallers> callers;
    private final AtomicInteger inFlight = new AtomicInteger();

    private RequestSender(Store store, Optional<ServerLimiters> requestThreads, Optional<VirtualCallers> callers) {
        this.store = store;
        this.requestThreads = requestThreads;
        this.callers = callers;
    }

    /** A sender that sends on the calling thread. */
    public static RequestSender blocking(Store store) {
        return new RequestSender(store, Optional.empty(), Optional.empty());
    }

    /**
     * A sender that never blocks.
     *
     * @param requestThreads run the requests that the backend has only in a blocking form
     */
    public static RequestSender nonBlocking(Store store, ServerLimiters requestThreads) {
        return new RequestSender(store, Optional.of(requestThreads), Optional.empty());
    }

    /** A sender for the calls of virtual threads. While these are few, the thread that has started a call sends its request itself. */
    public RequestSender forCallsOf(VirtualCallers virtualCallers) {
        return new RequestSender(store, requestThreads, Optional.of(virtualCallers));
    }

    /** Returns a sender for several requests that must be in flight together. */
    public RequestSender forSeveral() {
        return new RequestSender(store, requestThreads, Optional.empty());
    }

    public Store store() {
        return store;
    }

    public CompletableFuture<Acquisition> tryAcquire(Slot slot, LockRequest request) {
        return send(
                slot, async -> async.tryAcquire(request), () -> store.backend().tryAcquire(request));
    }

    public CompletableFuture<Ownership> release(Slot slot, LockRequest request) {
        return send(slot, async -> async.release(request), () -> store.backend().release(request));
    }

    private <T> CompletableFuture<T> send(
            Slot slot, Function<AsyncRequests, CompletionStage<T>> nonBlocking, Supplier<T> blocking) {
        Optional<AsyncRequests> async = store.asyncRequests();
        return async.isPresent()
                ? hereOrElse(blocking, _ -> Futures.started(() -> nonBlocking.apply(async.get())))
                : call(slot, blocking);
    }

    /** Runs work that may wait for the server of a slot. */
    public <T> CompletableFuture<T> call(Slot slot, Supplier<T> work) {
        return hereOrElse(work, threads -> threads.submit(slot, () -> Futures.of(work)));
    }

    private <T> CompletableFuture<T> hereOrElse(
            Supplier<T> blocking, Function<ServerLimiters, CompletableFuture<T>> nonBlocking) {
        if (requestThreads.isEmpty()) {
            return Futures.of(blocking);
        }
        if (callers.isEmpty()) {
            return nonBlocking.apply(requestThreads.get());
        }
        boolean mayBlock = inFlight.get() < FEW_REQUESTS && callers.get().leaveQueue();
        if (mayBlock) {
            inFlight.incrementAndGet();
            CompletableFuture<T> answer = Futures.of(blocking);
            inFlight.decrementAndGet();
            return answer;
        }
        CompletableFuture<T> answer = nonBlocking.apply(requestThreads.get());
        inFlight.incrementAndGet();
        CompletableFuture<T> _ = answer.whenComplete((_, _) -> inFlight.decrementAndGet());
        return answer;
    }
}
