// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.request;

import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Sends requests, with or without blocking the calling thread. The engine has one path for both, because a blocking sender returns
 * futures that are complete. Thread-safe.
 */
public final class RequestSender {

    private final Store store;
    private final Optional<ServerLimiters> requestThreads;

    /**
     * @param requestThreads present if the sender does not block; they run the requests that the backend has only in a blocking form
     */
    public RequestSender(Store store, Optional<ServerLimiters> requestThreads) {
        this.store = store;
        this.requestThreads = requestThreads;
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
        return requestThreads.isPresent() && async.isPresent()
                ? Futures.started(() -> nonBlocking.apply(async.get()))
                : call(slot, blocking);
    }

    /** Runs work that may wait for the server of a slot. */
    public <T> CompletableFuture<T> call(Slot slot, Supplier<T> work) {
        return requestThreads.isPresent()
                ? requestThreads.get().submit(slot, () -> Futures.of(work))
                : Futures.of(work);
    }
}
