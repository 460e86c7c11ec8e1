// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Sends the requests of a quorum to one Redis server, without a waiting thread. Thread-safe. */
public final class RedisAsyncQuorumMember implements AsyncQuorumMember {

    private final RedisAsyncRequests requests;

    public RedisAsyncQuorumMember(RedisAsyncRequests requests) {
        this.requests = requests;
    }

    @Override
    public LockBackend backend() {
        return requests.backend();
    }

    @Override
    public CompletionStage<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
        return requests.submit(all -> all.join(request, giver));
    }

    @Override
    public CompletionStage<Vote.Confirmation> confirm(
            LockRequest request, String incarnation, long token, Duration maxSkew) {
        return requests.submit(all -> all.confirm(request, incarnation, token, maxSkew));
    }

    @Override
    public CompletionStage<Ownership> renew(LockRequest request) {
        return requests.submit(all -> all.renew(request).onNodeOfQuorum());
    }

    @Override
    public CompletionStage<Ownership> release(LockRequest request) {
        return requests.submit(all -> all.release(request).onNodeOfQuorum());
    }

    @Override
    public CompletionStage<Optional<String>> exchangeSettings(String settings, Duration ttl, Duration answerWithin) {
        return requests.submit(all -> all.exchangeSettings(settings, ttl, answerWithin));
    }
}
