// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.inspection;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.redlock.internal.round.Question;
import io.polylock.redlock.internal.round.Quorum;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import io.polylock.spi.QuorumMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Shows and revokes the locks of a quorum. A lock has a holder if a majority of the nodes reports the same one. It is
 * free if no owner can have a majority. Otherwise the request fails. Thread-safe.
 *
 * <p>{@link #list} reads the locks of one node after the other, and shows those that a majority holds. It leaves out nodes that
 * do not answer, and ends when so many nodes are read that they share one with every majority, because then no lock is missing.
 *
 * <p>Every request needs answers from a majority. The holder is unknown if the nodes of an owner are a majority only together with those
 * that do not answer or have lost their data. {@link #inspect} and {@link #list} then ask again for about 250 ms before they fail, because
 * an acquisition or a release may be in progress. Locks that do not fit into the timeout of a page come on the next one.
 */
public final class QuorumInspection implements Inspection {

    private static final Duration LEAST_TIME_LIMIT = Duration.ofMillis(1);
    private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(1).toNanos();
    private static final long LONGEST_PAUSE_NANOS = Duration.ofMillis(128).toNanos();

    private final Quorum quorum;

    public QuorumInspection(Quorum quorum) {
        this.quorum = quorum;
    }

    /** Asks again if the answers leave the holder open, because an acquisition or a release may have reached only some nodes. */
    @Override
    public Optional<Holder> inspect(LockName name, Duration answerWithin) {
        Deadline deadline = Deadline.in(answerWithin);
        Deadline lastStart = deadline.share(2, Duration.ZERO);
        for (long pause = FIRST_PAUSE_NANOS; ; pause *= 2) {
            HolderCount count = query(deadline, (node, left) -> node.inspect(name, left));
            verify(count, name, 0, deadline);
            if (!count.isUnknown()) {
                return count.holder();
            }
            if (pause > Math.min(LONGEST_PAUSE_NANOS, lastStart.remainingNanos())) {
                throw count.unavailable(
                        "whether lock '" + name + "' is held is unknown: some nodes may have it, and a holder", 0);
            }
            // The future never completes, so this is a pause that keeps an interrupt.
            Futures.await(new CompletableFuture<>(), quorum.clock(), Duration.ofNanos(pause));
        }
    }

    /**
     * Revokes only from the holder that a majority has shown, or without one from the owners of single nodes. A revocation from
     * any holder could arrive late at a node that a successor has taken, and leave the successor without a majority.
     */
    @Override
    public Optional<Holder> revoke(LockName name, Duration answerWithin) {
        Deadline deadline = Deadline.in(answerWithin);
        HolderCount shown = query(deadline.share(2, Duration.ZERO), (node, left) -> node.inspect(name, left));
        List<String> owners =
                shown.holder().map(holder -> List.of(holder.ownerHint())).orElseGet(shown::ownerHints);
        if (owners.isEmpty() || !shown.hasMajorityOfReports()) {
            return inspect(name, remaining(deadline))
                    .flatMap(holder -> revokeIfHeldBy(name, holder.ownerHint(), remaining(deadline)));
        }
        return revokeOnAllNodes(name, remaining(deadline), (node, left) -> revokeFromAny(owners, node, name, left));
    }

    private static Optional<Holder> revokeFromAny(
            List<String> owners, Inspection node, LockName name, Duration within) {
        Deadline deadline = Deadline.in(within);
        for (String owner : owners) {
            Optional<Holder> revoked = node.revokeIfHeldBy(name, owner, remaining(deadline));
            if (revoked.isPresent()) {
                return revoked;
            }
        }
        return Optional.empty();
    }

    @Override
    public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
        return revokeOnAllNodes(name, answerWithin, (node, left) -> node.revokeIfHeldBy(name, ownerHint, left));
    }

    private Optional<Holder> revokeOnAllNodes(
            LockName name, Duration answerWithin, BiFunction<Inspection, Duration, Optional<Holder>> revocation) {
        Deadline deadline = Deadline.in(answerWithin);
        HolderCount count = query(deadline, revocation);
        // the outcome is unknown after a revocation on one node, because that may end a lease
        int applied = count.isHeldOnAnyNode() ? quorum.majority() : 0;
        verify(count, name, applied, deadline);
        if (count.isUnknown()) {
            throw count.unavailable(
                    "lock '" + name
                            + "' was revoked, but whether it was held is unknown: some nodes may have had it, and a holder",
                    applied);
        }
        return count.holder();
    }

    /** Begins no further inspection after half of the remaining time, and leaves the other locks to the next page. */
    @Override
    public Page list(Optional<String> after, int limit, Duration answerWithin) {
        quorum.requireOpen();
        Deadline deadline = Deadline.in(answerWithin);
        int nodes = quorum.nodes().size();
        ListCursor start = after.map(text -> ListCursor.parse(text, nodes)).orElse(ListCursor.FIRST);
        ListCursor cursor = start.names().isEmpty() ? listOneNode(start, limit, deadline) : start;
        Deadline lastStart = deadline.share(2, Duration.ZERO);
        List<Holder> holders = new ArrayList<>();
        int shown = 0;
        while (shown < cursor.names().size() && (shown == 0 || !lastStart.hasPassed())) {
            inspect(cursor.names().get(shown++), remaining(deadline)).ifPresent(holders::add);
        }
        boolean isLast = shown == cursor.names().size() && cursor.done() > nodes - quorum.majority();
        return new Page(holders, isLast ? Optional.empty() : Optional.of(cursor.textAfter(shown)));
    }

    private ListCursor listOneNode(ListCursor start, int limit, Deadline deadline) {
        Map<QuorumNode, LockBackendException> failures = new LinkedHashMap<>();
        for (QuorumNode node :
                quorum.nodes().subList(start.node(), quorum.nodes().size())) {
            try {
                if (node.health().isDown()) {
                    throw node.health().leftOut();
                }
                Optional<String> within = node.number() == start.node() ? start.within() : Optional.empty();
                // a node that does not answer must leave time for the next one
                Duration share = remaining(deadline.share(2, Duration.ZERO));
                Page page = Futures.resultOf(node.send(
                        () -> Futures.of(() -> node.feature(Inspection.class).list(within, limit, share))));
                List<LockName> names = page.holders().stream()
                        .flatMap(seen -> lockName(seen).stream())
                        .toList();
                int completed = page.next().isEmpty() ? 1 : 0;
                return new ListCursor(names, node.number() + completed, start.done() + completed, page.next());
            } catch (LockBackendException e) {
                failures.put(node, e);
            }
        }
        throw quorum.unavailable("listing all locks", 0, failures);
    }

    /** Empty for a key of another program that is no lock name. */
    private static Optional<LockName> lockName(Holder holder) {
        try {
            return Optional.of(new LockName(holder.name()));
        } catch (IllegalArgumentException foreign) {
            return Optional.empty();
        }
    }

    /**
     * Unless a majority reports the same holder and token, waits for silent nodes too: a quarter of the time if their answers would
     * decide, and otherwise at most one node deadline. A node that hangs leaves time to ask again.
     */
    private HolderCount query(Deadline deadline, BiFunction<Inspection, Duration, Optional<Holder>> request) {
        Duration within = remaining(deadline);
        Duration forDecision = within.dividedBy(4);
        Duration forAll = Collections.min(List.of(forDecision, quorum.rules().nodeDeadline()));
        Question<Optional<Holder>> question = new Question<>(
                (node, limit) -> node.send(() ->
                        node.inspections().start(limit, left -> request.apply(node.feature(Inspection.class), left))),
                reports -> new HolderCount(quorum, reports)
                        .holder()
                        .filter(holder -> holder.fencingToken().isPresent())
                        .isPresent(),
                reports -> new HolderCount(quorum, reports).isUnknown()
                        ? quorum.afterAskingAll(reports, forDecision)
                        : quorum.afterMajority(reports.received().size(), forAll));
        return new HolderCount(quorum, quorum.askAll(within, question));
    }

    /** Requires the reports of a majority, and disregards those of new nodes while the lock seems free. */
    private void verify(HolderCount count, LockName name, int applied, Deadline deadline) {
        if (!count.hasMajorityOfReports()) {
            throw count.unavailable("lock '" + name + "'", applied);
        }
        for (QuorumNode node : count.mayHaveForgotten()) {
            try {
                if (count.isFree()) {
                    node.backend().feature(QuorumMember.class).ifPresent(member -> requireOldData(member, deadline));
                }
            } catch (LockBackendException e) {
                count.disregard(node, e);
            }
        }
    }

    private void requireOldData(QuorumMember node, Deadline deadline) {
        Duration age = node.memory(remaining(deadline.share(2, Duration.ZERO))).age();
        if (quorum.rules().quarantineLeft(age).isPresent()) {
            throw new LockBackendException(Outcome.NOT_APPLIED, "it is new or has lost its data");
        }
    }

    private static Duration remaining(Deadline deadline) {
        return Duration.ofNanos(Math.max(LEAST_TIME_LIMIT.toNanos(), deadline.remainingNanos()));
    }
}
