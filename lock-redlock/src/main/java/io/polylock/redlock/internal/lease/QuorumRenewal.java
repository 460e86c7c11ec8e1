// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.Futures;
import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.redlock.internal.round.Quorum;
import io.polylock.redlock.internal.round.Round;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Renews leases, and lets them regain the nodes on which their lock is free. Thread-safe.
 *
 * <ol>
 *   <li>A renewal that a majority has confirmed joins each node that did not have the lock.
 *   <li>Such a node does not count until the other nodes have confirmed the lease once more. The lease may have been revoked meanwhile,
 *       and another owner may have held the lock before the join arrived.
 *   <li>If they deny it, the node is released again. No node counts for the lease after that, because the release may arrive at any
 *       time. If too few of them answer, the next renewal asks again.
 * </ol>
 *
 * <p>A lost lease is released on the nodes that have just renewed it, but only when its holder learns of the loss. Until then they
 * protect the holder.
 */
public final class QuorumRenewal {

    /** A renewal never shortens a lock, so one with the shortest TTL only asks for the owner. */
    private static final Duration SHORTEST_TTL = Duration.ofMillis(10);

    private static final int MOST_WITHOUT_A_NODE = 10_000;

    private final Quorum quorum;
    private final Set<LeaseOnNode> regaining = ConcurrentHashMap.newKeySet();

    /** Nodes that a lease has joined without a confirmation, so they do not count. The task removes an entry when its lock has expired. */
    private final Map<LeaseOnNode, LockClock.Scheduled> notCounting = new ConcurrentHashMap<>();

    /** Leases with a running attempt to regain nodes; the value identifies the latest attempt. A release removes the entry, so no join follows it. */
    private final Map<OwnerToken, Object> mayRegain = new ConcurrentHashMap<>();

    /** Leases that lack a node because it is down. When a node is back, the value starts the attempt to regain it. */
    private final Map<OwnerToken, Runnable> withoutANode = new ConcurrentHashMap<>();

    private record LeaseOnNode(OwnerToken owner, QuorumNode node) {}

    public QuorumRenewal(Quorum quorum) {
        this.quorum = quorum;
    }

    public Ownership renew(LockRequest request) {
        quorum.requireOpen();
        quorum.rules().requireAllowedTtl(request);
        return result(request, quorum.await(renewAndRegain(request, alone(request)), request.answerWithin()));
    }

    /** Sends the renewals to each node together, and counts the answers for each lease separately. */
    public List<RenewResult> renewAll(List<LockRequest> requests) {
        quorum.requireOpen();
        List<LockRequest> allowed =
                requests.stream().filter(quorum.rules()::allowsTtl).toList();
        Duration limit = requests.stream()
                .map(LockRequest::answerWithin)
                .min(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
        Map<QuorumNode, List<CompletableFuture<Ownership>>> batches = new ConcurrentHashMap<>();
        List<CompletableFuture<OwnershipCount>> counts = IntStream.range(0, allowed.size())
                .mapToObj(i -> renewAndRegain(
                        allowed.get(i).withAnswerWithin(limit),
                        (node, left) -> batches.computeIfAbsent(node, _ -> node.renewAll(allowed, left))
                                .get(i)))
                .toList();
        Futures.awaitAll(counts, quorum.clock(), limit.plus(Round.OVERRUN.multipliedBy(2)));
        Iterator<CompletableFuture<OwnershipCount>> next = counts.iterator();
        return requests.stream().map(request -> result(request, next)).toList();
    }

    private RenewResult result(LockRequest request, Iterator<CompletableFuture<OwnershipCount>> counts) {
        try {
            quorum.rules().requireAllowedTtl(request);
            Optional<OwnershipCount> count = Futures.await(counts.next(), quorum.clock(), Duration.ZERO);
            return new RenewResult.Answered(result(request, count.orElseThrow(Quorum::timeout)));
        } catch (LockBackendException e) {
            return new RenewResult.Failed(e);
        }
    }

    private Ownership result(LockRequest request, OwnershipCount count) {
        Ownership ownership = count.renewalResult(request.name());
        if (ownership != Ownership.HELD) {
            var _ = forEach(count, Ownership.HELD, node -> node.releases().releaseInBackground(request));
            quorum.nodes().stream()
                    .filter(node -> notCounting.containsKey(new LeaseOnNode(request.owner(), node)))
                    .forEach(node -> node.releases().releaseInBackground(request));
        }
        return ownership;
    }

    /** To be called before a release. A join that follows it would leave the lock on a node. */
    public void stopRegaining(OwnerToken owner) {
        mayRegain.remove(owner);
        withoutANode.remove(owner);
    }

    void regainWhenANodeIsBack(LockRequest request, long startNanos) {
        if (withoutANode.size() >= MOST_WITHOUT_A_NODE) {
            withoutANode.clear(); // some leases are never released, and the others regain the node at a renewal
        }
        withoutANode.put(request.owner(), () -> regainAfter(quorum.rules().nodeDeadline(), request, startNanos));
    }

    public void nodeIsBack() {
        List.copyOf(withoutANode.keySet())
                .forEach(
                        owner -> Optional.ofNullable(withoutANode.remove(owner)).ifPresent(Runnable::run));
    }

    /**
     * Lets a lease take the nodes that it lacks. Asks again after twice the pause, until the lease has all nodes or is renewed.
     * The lease is not extended.
     *
     * @param startNanos the time from which the TTL of the request counts
     */
    void regainAfter(Duration pause, LockRequest request, long startNanos) {
        Object mark = new Object();
        mayRegain.put(request.owner(), mark);
        quorum.workers().after(pause, () -> {
            Duration left = request.ttl().minusNanos(quorum.clock().nanoTime() - startNanos);
            if (mayRegain.remove(request.owner(), mark) && left.compareTo(SHORTEST_TTL) > 0) {
                var _ = renewAndRegain(request.withTtl(left), alone(request.withTtl(SHORTEST_TTL)))
                        .thenAccept(count -> {
                            if (count.isHeld()
                                    && count.answers().count(Ownership.HELD)
                                            < quorum.nodes().size()) {
                                regainAfter(pause.multipliedBy(2), request, startNanos);
                            }
                        });
            }
        });
    }

    private CompletableFuture<OwnershipCount> renewAndRegain(
            LockRequest request, BiFunction<QuorumNode, Duration, CompletableFuture<Ownership>> send) {
        Object mark = new Object();
        mayRegain.put(request.owner(), mark);
        long startNanos = quorum.clock().nanoTime();
        return count(request, send).thenApply(count -> {
            if (count.isHeld()
                    && quorum.nodes().stream().anyMatch(node -> node.health().isDown())) {
                regainWhenANodeIsBack(request, startNanos);
            }
            var _ = forEach(count, Ownership.ABSENT, node -> {
                        if (count.isHeld()) {
                            regain(new LeaseOnNode(request.owner(), node), request);
                        }
                    })
                    .whenComplete((_, _) -> mayRegain.remove(request.owner(), mark));
            return count;
        });
    }

    private CompletableFuture<OwnershipCount> count(
            LockRequest request, BiFunction<QuorumNode, Duration, CompletableFuture<Ownership>> send) {
        return OwnershipCount.ask(
                quorum,
                request.answerWithin(),
                request.answerWithin(),
                OwnershipCount::isDecided,
                (node, left) -> send.apply(node, left)
                        .thenApply(answer -> answer == Ownership.HELD
                                        && notCounting.containsKey(new LeaseOnNode(request.owner(), node))
                                ? Ownership.ABSENT
                                : answer));
    }

    private static BiFunction<QuorumNode, Duration, CompletableFuture<Ownership>> alone(LockRequest request) {
        return (node, left) -> node.renew(request.withAnswerWithin(left));
    }

    /** Includes the nodes whose answer comes late. The future completes after the last answer. */
    private static CompletableFuture<?> forEach(OwnershipCount count, Ownership wanted, Consumer<QuorumNode> action) {
        return CompletableFuture.allOf(count.answers().requests().entrySet().stream()
                .map(request -> request.getValue().thenAccept(answer -> {
                    if (answer == wanted) {
                        action.accept(request.getKey());
                    }
                }))
                .toArray(CompletableFuture<?>[]::new));
    }

    private void regain(LeaseOnNode onNode, LockRequest request) {
        if (!mayRegain.containsKey(onNode.owner) || !regaining.add(onNode)) {
            return;
        }
        LockClock.Scheduled forgetting = stopCounting(onNode, request);
        var _ = onNode.node
                .join(request, Optional.empty())
                .thenCompose(vote -> vote instanceof Vote.Joined joined
                        ? count(request, alone(request.withTtl(SHORTEST_TTL))).thenAccept(count -> {
                            if (count.isHeld()) {
                                notCounting.remove(onNode, forgetting);
                                forgetting.cancel();
                            } else if (count.isLost() && joined.before() == Vote.Joined.Before.FREE) {
                                quorum.nodes()
                                        .forEach(node -> stopCounting(new LeaseOnNode(onNode.owner, node), request));
                                onNode.node.releases().releaseInBackground(request);
                            }
                        })
                        : CompletableFuture.allOf())
                .whenComplete((_, _) -> regaining.remove(onNode));
    }

    private LockClock.Scheduled stopCounting(LeaseOnNode onNode, LockRequest request) {
        Duration longest = quorum.rules().quarantine().plus(request.answerWithin());
        LockClock.Scheduled forgetting = quorum.workers().after(longest, () -> notCounting.remove(onNode));
        Optional.ofNullable(notCounting.put(onNode, forgetting)).ifPresent(LockClock.Scheduled::cancel);
        return forgetting;
    }
}
