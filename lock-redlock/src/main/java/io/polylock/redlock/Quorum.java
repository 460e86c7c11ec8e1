// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.LockBackendException;
import io.polylock.spi.LockClock;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/** The nodes of a quorum, and the rules that all requests to them share. Thread-safe. */
final class Quorum {

    private final List<QuorumNode> nodes;
    private final QuorumDecision.Rules rules;
    private final Duration nodeDeadline;
    private final LockClock clock;

    Quorum(List<QuorumNode> nodes, RedlockOptions options, LockClock clock) {
        this.clock = clock;
        this.nodes = List.copyOf(nodes);
        this.rules = new QuorumDecision.Rules(nodes.size(), options.quarantine(), options.maxSkew());
        this.nodeDeadline = options.nodeDeadline();
    }

    List<QuorumNode> nodes() {
        return nodes;
    }

    QuorumNode node(int number) {
        return nodes.get(number);
    }

    QuorumDecision.Rules rules() {
        return rules;
    }

    Duration nodeDeadline() {
        return nodeDeadline;
    }

    /** How many nodes a lock needs. */
    int majority() {
        return rules.majority();
    }

    /** The time limits of a request that begins now. */
    PhaseTimeouts phases(Duration answerWithin) {
        return new PhaseTimeouts(clock, nodeDeadline, clock.nanoTime() + answerWithin.toNanos());
    }

    /**
     * The nodes that receive a request: those that are not down. If they cannot form a majority, the request is sent to all
     * nodes, because a node that was down may answer again.
     *
     * @param leftOut receives each of the other nodes, with the reason
     */
    List<QuorumNode> available(BiConsumer<QuorumNode, LockBackendException> leftOut) {
        List<QuorumNode> up = new ArrayList<>(nodes.size());
        int counting = 0;
        for (QuorumNode node : nodes) {
            if (!node.health().isDown()) {
                up.add(node);
                counting += node.health().isQuarantined() ? 0 : 1;
            }
        }
        if (up.size() == nodes.size() || counting < majority()) {
            return nodes;
        }
        for (QuorumNode node : nodes) {
            if (!up.contains(node)) {
                leftOut.accept(node, node.leaveOut());
            }
        }
        return up;
    }

    /**
     * Makes every pending grant of an owner end when it arrives.
     *
     * @return the nodes with such a grant
     */
    List<QuorumNode> releaseLateGrants(OwnerToken owner) {
        return nodes.stream()
                .filter(node -> node.unansweredRequests().releaseOnArrival(owner))
                .toList();
    }

    /** The exception for a request that got no majority. */
    LockBackendException unavailable(String what, int applied, NodeFailures failures) {
        return failures.exception(what, applied, majority(), nodes.size());
    }
}
