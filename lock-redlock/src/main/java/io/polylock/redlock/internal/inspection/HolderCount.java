// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.inspection;

import io.polylock.LockBackendException;
import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.redlock.internal.round.Answers;
import io.polylock.redlock.internal.round.Quorum;
import io.polylock.spi.Holder;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The holders of one lock that the nodes have reported, and what follows from them. For one thread at a time.
 *
 * @param reports the answer of each node: empty if the lock is free there
 */
record HolderCount(Quorum quorum, Answers<Optional<Holder>> reports) {

    /** The holder that a majority has reported. */
    Optional<Holder> holder() {
        return Optional.of(mostReported())
                .filter(same -> same.size() >= quorum.majority())
                .map(this::merge);
    }

    /** True if no owner can have a majority, even with all nodes that have not reported. */
    boolean isFree() {
        return mostReported().size() + missingReports() < quorum.majority();
    }

    boolean isUnknown() {
        return holder().isEmpty() && !isFree();
    }

    boolean isHeldOnAnyNode() {
        return !mostReported().isEmpty();
    }

    boolean hasMajorityOfReports() {
        return reports.received().size() >= quorum.majority();
    }

    /** The owners that hold the lock on any node. */
    List<String> ownerHints() {
        return holders().map(Holder::ownerHint).distinct().toList();
    }

    /** If a minority has the lock or does not answer, nodes that have lost their data may have been the rest of its majority. */
    List<QuorumNode> mayHaveForgotten() {
        List<QuorumNode> reporting =
                quorum.nodes().stream().filter(reports.received()::containsKey).toList();
        return isHeldOnAnyNode() || missingReports() > 0 ? reporting : List.of();
    }

    LockBackendException unavailable(String what, int applied) {
        return quorum.unavailable(what, applied, reports.failures());
    }

    /** Counts a node as one that has not reported. */
    void disregard(QuorumNode node, LockBackendException reason) {
        reports.received().remove(node);
        reports.failures().put(node, reason);
    }

    private int missingReports() {
        return quorum.nodes().size() - reports.received().size();
    }

    private Stream<Holder> holders() {
        return reports.received().values().stream().flatMap(Optional::stream);
    }

    private List<Holder> mostReported() {
        return holders().collect(Collectors.groupingBy(Holder::ownerHint)).values().stream()
                .max(Comparator.comparingInt(List::size))
                .orElse(List.of());
    }

    /** The remaining time is the one until no majority holds the lock any more. */
    private Holder merge(List<Holder> same) {
        Holder first = same.getFirst();
        List<Duration> remaining = same.stream()
                .flatMap(holder -> holder.remaining().stream())
                .sorted(Comparator.reverseOrder())
                .toList();
        return new Holder(
                first.name(),
                first.ownerHint(),
                same.stream().flatMap(holder -> holder.label().stream()).findFirst(),
                remaining.size() < quorum.majority()
                        ? Optional.empty()
                        : Optional.of(remaining.get(quorum.majority() - 1)),
                token(same),
                same.stream().flatMap(holder -> holder.heldFor().stream()).min(Comparator.naturalOrder()));
    }

    /** The token that a majority has stored. A single node may have stored one that was never confirmed. */
    private OptionalLong token(List<Holder> same) {
        List<Long> tokens = same.stream()
                .flatMap(holder -> holder.fencingToken().stream().boxed())
                .toList();
        return tokens.stream()
                .filter(token -> Collections.frequency(tokens, token) >= quorum.majority())
                .mapToLong(Long::longValue)
                .findFirst();
    }
}
