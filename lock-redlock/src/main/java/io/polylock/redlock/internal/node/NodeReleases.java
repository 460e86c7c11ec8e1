// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.node;

import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Makes sure that one node keeps no lock that was released. It would refuse that lock until the TTL ends, and the quorum could then not
 * spare another node. Thread-safe.
 *
 * <ul>
 *   <li>The joins and releases of one owner are sent one after the other, because a release that overtakes its join frees nothing.
 *   <li>A release that the node has missed is repeated when it answers again, unless the TTL has ended.
 * </ul>
 */
public final class NodeReleases {

    /** Further locks end with their TTL. */
    private static final int MOST_MISSED = 10_000;

    private final QuorumNode node;
    private final LockClock clock;

    private final Map<OwnerToken, CompletableFuture<?>> lastUnderWay = new ConcurrentHashMap<>();
    private final Map<OwnerToken, Missed> missed = new ConcurrentHashMap<>();

    /** The leases that were acquired without this node. Their releases would crowd out the ones that matter. */
    private final Set<OwnerToken> neverJoined = ConcurrentHashMap.newKeySet();

    private record Missed(LockRequest request, long sinceNanos) {}

    NodeReleases(QuorumNode node, LockClock clock) {
        this.node = node;
        this.clock = clock;
    }

    CompletableFuture<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
        neverJoined.remove(request.owner());
        return inOrder(request.owner(), () -> node.requests().join(request, giver));
    }

    /** Sends a request when the earlier ones of its owner have ended. It replaces a release that this owner has missed. */
    private <T> CompletableFuture<T> inOrder(OwnerToken owner, Supplier<CompletionStage<T>> request) {
        missed.remove(owner);
        CompletableFuture<OwnerToken> ended = new CompletableFuture<>();
        CompletableFuture<?> before = lastUnderWay.put(owner, ended);
        CompletableFuture<T> answer = before == null ? node.send(request) : before.thenCompose(_ -> node.send(request));
        return answer.whenComplete((_, _) -> {
            lastUnderWay.remove(owner, ended);
            ended.complete(owner);
        });
    }

    public CompletableFuture<Ownership> release(LockRequest request) {
        return inOrder(request.owner(), () -> node.requests().release(request));
    }

    public CompletableFuture<Ownership> repeatIfMissed(LockRequest request, CompletableFuture<Ownership> sent) {
        return repeatIfMissed(new Missed(request, clock.nanoTime()), sent);
    }

    private CompletableFuture<Ownership> repeatIfMissed(Missed release, CompletableFuture<Ownership> sent) {
        return sent.whenComplete((_, failure) -> {
            OwnerToken owner = release.request.owner();
            if (!neverJoined.remove(owner) && failure != null && !lastUnderWay.containsKey(owner)) {
                remember(release);
            }
        });
    }

    /** Releases a lock now, or when the node is no longer down. */
    public void releaseInBackground(LockRequest request) {
        if (!node.health().isDown()) {
            var _ = repeatIfMissed(request, release(request));
        } else if (!neverJoined.remove(request.owner())) {
            remember(new Missed(request, clock.nanoTime()));
        }
    }

    public void missedJoin(OwnerToken owner) {
        if (neverJoined.size() >= MOST_MISSED) {
            neverJoined.clear(); // some leases are never released
        }
        neverJoined.add(owner);
    }

    private void remember(Missed release) {
        if (missed.size() < MOST_MISSED) {
            missed.put(release.request.owner(), release);
            node.monitor().checkSoon();
        }
    }

    /** Also forgets the releases whose TTL has ended. */
    boolean hasMissed() {
        long now = clock.nanoTime();
        missed.values()
                .removeIf(each -> now - each.sinceNanos > each.request.ttl().toNanos());
        return !missed.isEmpty();
    }

    void repeatMissed(Duration answerWithin) {
        for (Missed each : List.copyOf(missed.values())) {
            if (missed.remove(each.request.owner(), each)) {
                var _ = repeatIfMissed(each, release(each.request.withAnswerWithin(answerWithin)));
            }
        }
    }

    /** The futures complete when the joins and releases have ended that are under way now. */
    public List<CompletableFuture<?>> underWay() {
        return List.copyOf(lastUnderWay.values());
    }
}
