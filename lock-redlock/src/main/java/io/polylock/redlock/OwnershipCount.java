// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.SplitPhase;
import io.polylock.spi.SplitPhase.Pending;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The renewal or release of one lease on all nodes, and the count of their answers. The lease is held if a majority still held
 * it, and lost if so many nodes did not hold it that no majority is left. Otherwise the outcome is unknown. For one thread at a
 * time.
 *
 * <p>A renewal does not acquire the lock again on a node that has lost it. A lease that turns out to be lost is released on the nodes that
 * have just renewed it, also if their answer is late.
 */
final class OwnershipCount implements Fanout.Request<Ownership> {

    enum Operation {
        RENEW,
        RELEASE
    }

    private final Quorum quorum;
    private final LockRequest request;
    private final Operation operation;
    private final NodeFailures failures = new NodeFailures();
    private final List<QuorumNode> unknown = new ArrayList<>();
    private final List<QuorumNode> holding = new ArrayList<>();
    private final List<QuorumNode> pending = new ArrayList<>();

    /** Completed if a renewal finds the lease lost. The threads that read late answers use it too. */
    private final CompletableFuture<Void> lost = new CompletableFuture<>();

    private int absent;
    private int others;

    OwnershipCount(Quorum quorum, LockRequest request, Operation operation) {
        this.quorum = quorum;
        this.request = request;
        this.operation = operation;
    }

    @Override
    public Pending<Ownership> send(QuorumNode node) {
        SplitPhase requests = node.requests();
        return operation == Operation.RENEW ? requests.renew(request) : requests.release(request);
    }

    @Override
    public void answered(QuorumNode node, Ownership answer) {
        switch (answer) {
            case HELD -> holding.add(node);
            case ABSENT -> absent++;
            case OTHER_OWNER -> others++;
        }
    }

    @Override
    public void failed(QuorumNode node, LockBackendException failure) {
        failures.add(node, failure);
        if (failure.outcome() != Outcome.REFUSED && !pending.contains(node)) {
            unknown.add(node);
        }
    }

    @Override
    public void pending(QuorumNode node) {
        pending.add(node);
    }

    /** A release that is only late is not repeated, because that would double the load of a slow node. */
    @Override
    public void answeredLate(QuorumNode node, Optional<Ownership> answer) {
        if (operation == Operation.RELEASE && answer.isEmpty()) {
            node.releaseInBackground(request);
        } else if (operation == Operation.RENEW && answer.equals(Optional.of(Ownership.HELD))) {
            Object unused = lost.thenRun(() -> node.releaseInBackground(request));
        }
    }

    /** Counts a node to which the request is not sent. */
    void leftOut(QuorumNode node, LockBackendException failure) {
        failures.add(node, failure);
    }

    /** Mixed answers can show that the lease is lost, but not yet whether another owner holds the lock. */
    @Override
    public boolean isDecided() {
        return Math.max(holding.size(), Math.max(absent, others)) >= quorum.majority();
    }

    private boolean isLost() {
        return absent + others > quorum.nodes().size() - quorum.majority();
    }

    /**
     * Returns the result, and releases in the background what may be left of the lease: after a release the nodes that may have
     * missed it, and after the renewal of a lost lease the nodes that renewed it, because they would stay locked until the TTL
     * ends.
     *
     * @throws LockBackendException if neither side has a majority; the caller then repeats the request
     */
    Ownership result() {
        Ownership ownership = ownership();
        if (operation == Operation.RELEASE) {
            unknown.forEach(node -> node.releaseInBackground(request));
        } else if (ownership != Ownership.HELD) {
            holding.forEach(node -> node.releaseInBackground(request));
            lost.complete(null);
        }
        return ownership;
    }

    private Ownership ownership() {
        if (holding.size() >= quorum.majority()) {
            return Ownership.HELD;
        }
        if (isLost()) {
            return others > absent ? Ownership.OTHER_OWNER : Ownership.ABSENT;
        }
        throw quorum.unavailable("lock '" + request.name() + "'", holding.size(), failures);
    }
}
