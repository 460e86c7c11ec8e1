// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import io.polylock.engine.internal.support.Futures;
import io.polylock.redis.internal.execution.AsyncScriptExecutor;
import io.polylock.redis.internal.execution.ClosableScriptExecutor;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Sends requests for which no thread waits. They always share the round trips of a queue. Thread-safe. */
public final class RedisAsyncRequests implements AsyncRequests {

    private final LockBackend backend;
    private final RedisOperations operations;
    private final AsyncScriptExecutor executor;
    private final ClosableScriptExecutor closable;

    public RedisAsyncRequests(
            LockBackend backend,
            RedisOperations operations,
            AsyncScriptExecutor executor,
            ClosableScriptExecutor closable) {
        this.backend = backend;
        this.operations = operations;
        this.executor = executor;
        this.closable = closable;
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @Override
    public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
        return submit(all -> all.acquire(request));
    }

    @Override
    public CompletionStage<Ownership> release(LockRequest request) {
        return submit(all -> all.release(request));
    }

    /** Sends any operation. Every failure is reported by the stage. */
    <T> CompletableFuture<T> submit(Function<RedisOperations, RedisOperation<T>> operation) {
        return Futures.orFailed(() -> {
            closable.requireOpen();
            return operation.apply(operations).submit(executor);
        });
    }
}
