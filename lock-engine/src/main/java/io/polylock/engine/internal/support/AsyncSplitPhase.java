// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import io.polylock.LockBackendException;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.SplitPhase;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/**
 * Sends the asynchronous requests of a backend, and lets the caller wait for their answers later. Thread-safe.
 */
@SuppressWarnings("deprecation") // SplitPhase keeps working for the programs that call it.
public final class AsyncSplitPhase implements SplitPhase {

    private final AsyncRequests requests;
    private final AsyncQuorumMember member;
    private final BiFunction<OwnerToken, LockRequest, CompletionStage<Acquisition>> handover;

    /** @param handover sends a hand-over, which neither feature has */
    public AsyncSplitPhase(
            AsyncRequests requests,
            AsyncQuorumMember member,
            BiFunction<OwnerToken, LockRequest, CompletionStage<Acquisition>> handover) {
        this.requests = requests;
        this.member = member;
        this.handover = handover;
    }

    @Override
    public Pending<Acquisition> tryAcquire(LockRequest request) {
        return pending(requests.tryAcquire(request));
    }

    @Override
    public Pending<Ownership> renew(LockRequest request) {
        return pending(member.renew(request));
    }

    @Override
    public Pending<Ownership> release(LockRequest request) {
        return pending(requests.release(request));
    }

    @Override
    public Pending<Acquisition> handOver(OwnerToken giver, LockRequest heir) {
        return pending(handover.apply(giver, heir));
    }

    @Override
    public Pending<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
        return pending(member.join(request, giver));
    }

    @Override
    public Pending<Vote.Confirmation> confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
        return pending(member.confirm(request, incarnation, token, maxSkew));
    }

    /** Throws at once if the request has failed for another reason than its store, such as a closed backend. */
    private static <T> Pending<T> pending(CompletionStage<T> request) {
        CompletableFuture<T> answer = request.toCompletableFuture();
        Pending<T> pending = longest -> Futures.await(answer, LockClock.system(), longest);
        try {
            var _ = pending.answer(Duration.ZERO);
        } catch (LockBackendException ofTheStore) {
            // The caller gets it instead of the answer.
        }
        return pending;
    }
}
