// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import io.polylock.internal.support.Futures;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.SplitPhase;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Sends requests as {@link RedisAsyncRequests} does, and lets the caller wait for their answers later. Thread-safe. */
@SuppressWarnings("deprecation") // SplitPhase keeps working for the programs that call it.
public record RedisSplitPhase(RedisAsyncRequests requests) implements SplitPhase {

    @Override
    public Pending<Acquisition> tryAcquire(LockRequest request) {
        return send(all -> all.acquire(request));
    }

    @Override
    public Pending<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
        return send(all -> all.join(request, giver));
    }

    @Override
    public Pending<Ownership> renew(LockRequest request) {
        return send(all -> all.renew(request));
    }

    @Override
    public Pending<Ownership> release(LockRequest request) {
        return send(all -> all.release(request));
    }

    @Override
    public Pending<Acquisition> handOver(OwnerToken giver, LockRequest heir) {
        return send(all -> all.handOver(giver, heir));
    }

    @Override
    public Pending<Vote.Confirmation> confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
        return send(all -> all.confirm(request, incarnation, token, maxSkew));
    }

    private <T> Pending<T> send(Function<RedisOperations, RedisOperation<T>> operation) {
        CompletableFuture<T> answer = requests.send(operation);
        return longest -> Futures.await(answer, LockClock.system(), longest);
    }
}
