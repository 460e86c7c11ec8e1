// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.redlock.internal.round.Quorum;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Releases a lock on all nodes. A node that is down is released when it answers again. */
public final class QuorumRelease {

    private final Quorum quorum;
    private final QuorumRenewal renewal;
    private final LockRequest request;

    public QuorumRelease(Quorum quorum, QuorumRenewal renewal, LockRequest request) {
        this.quorum = quorum;
        this.renewal = renewal;
        this.request = request;
    }

    public CompletableFuture<Ownership> run() {
        quorum.requireOpen();
        renewal.stopRegaining(request.owner());
        Duration patience = quorum.rules().nodeDeadline();
        return OwnershipCount.ask(quorum, request.answerWithin(), patience, OwnershipCount::isReleased, this::send)
                .thenApply(count -> {
                    // A release that fails is not repeated, because its caller decides about that.
                    Ownership result = count.releaseResult(request.name());
                    for (QuorumNode node : quorum.nodes()) {
                        CompletableFuture<Ownership> sent =
                                count.answers().requests().get(node);
                        if (sent == null) {
                            node.releases().releaseInBackground(request);
                        } else {
                            var _ = node.releases().repeatIfMissed(request, sent);
                        }
                    }
                    return result;
                });
    }

    private CompletableFuture<Ownership> send(QuorumNode node, Duration left) {
        return node.releases().release(request.withAnswerWithin(left));
    }
}
