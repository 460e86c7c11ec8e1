// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.node;

import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.RenewResult;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Runs the requests to a node on threads, because its backend has only blocking ones. Thread-safe. */
public final class BlockingNodeAdapter implements AsyncQuorumMember {

    /** The grant of a node that is no {@link QuorumMember}. Its values have no meaning. */
    private static final Vote.Joined PLAIN_GRANT = new Vote.Joined(1, "", Duration.ZERO, 0, Vote.Joined.Before.GIVERS);

    private final LockBackend backend;
    private final NodeThreads threads;

    public BlockingNodeAdapter(LockBackend backend, NodeThreads threads) {
        this.backend = backend;
        this.threads = threads;
    }

    @Override
    public LockBackend backend() {
        return backend;
    }

    @SuppressWarnings("ReferenceEquality") // the first equals of a record generates dozens of classes
    public static boolean isPlainGrant(Vote vote) {
        return vote == PLAIN_GRANT;
    }

    @Override
    public CompletionStage<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
        return start(
                request,
                limited -> backend.feature(QuorumMember.class)
                        .map(member -> member.join(limited, giver))
                        .orElseGet(() -> asVote(acquire(limited, giver))));
    }

    private static Vote.Join asVote(Acquisition acquisition) {
        return switch (acquisition) {
            case Acquisition.Granted _ -> PLAIN_GRANT;
            case Acquisition.Contended contended -> contended;
        };
    }

    private Acquisition acquire(LockRequest request, Optional<OwnerToken> giver) {
        return giver.isPresent()
                ? backend.feature(Handover.class).orElseThrow().handOver(giver.get(), request)
                : backend.tryAcquire(request);
    }

    @Override
    public CompletionStage<Vote.Confirmation> confirm(
            LockRequest request, String incarnation, long token, Duration maxSkew) {
        QuorumMember member = backend.feature(QuorumMember.class).orElseThrow();
        return start(request, limited -> member.confirm(limited, incarnation, token, maxSkew));
    }

    @Override
    public CompletionStage<Ownership> renew(LockRequest request) {
        return start(request, backend::renew);
    }

    /** Renews many leases on one thread. Returns the answer of each. */
    List<CompletableFuture<Ownership>> renewAll(List<LockRequest> requests, Duration answerWithin) {
        BatchRenewal batches = backend.feature(BatchRenewal.class).orElseThrow();
        CompletableFuture<List<RenewResult>> all = threads.start(
                answerWithin,
                left -> batches.renewAll(requests.stream()
                        .map(each -> each.withAnswerWithin(left))
                        .toList()));
        return IntStream.range(0, requests.size())
                .mapToObj(i -> all.thenApply(results -> ownership(results.get(i))))
                .toList();
    }

    /** Uses no pattern switch, whose first use loads classes, because a renewal must work while the heap is full. */
    private static Ownership ownership(RenewResult result) {
        if (result instanceof RenewResult.Failed failed) {
            throw failed.failure();
        }
        return ((RenewResult.Answered) result).ownership();
    }

    @Override
    public CompletionStage<Ownership> release(LockRequest request) {
        return start(request, backend::release);
    }

    @Override
    public CompletionStage<Optional<String>> exchangeSettings(String settings, Duration ttl, Duration answerWithin) {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    private <T> CompletionStage<T> start(LockRequest request, Function<LockRequest, T> call) {
        return threads.start(request.answerWithin(), left -> call.apply(request.withAnswerWithin(left)));
    }
}
