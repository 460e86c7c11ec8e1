// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import io.polylock.redlock.internal.node.QuorumRules;
import io.polylock.spi.Vote;
import io.polylock.spi.Vote.Joined;
import io.polylock.spi.Vote.Joined.Before;
import io.polylock.spi.Vote.Refused.Reason;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Map.Entry;
import java.util.stream.Collectors;

/**
 * The fencing token of an attempt, and the nodes that have to confirm it. They are the nodes whose tokens it was computed from.
 * {@code docs/development/design-decisions.md} explains why the tokens are unique and increase.
 *
 * @param token positive
 * @param targets the numbers of the nodes, in ascending order
 */
record TokenPlan(long token, List<Integer> targets) {

    /**
     * Computes the token from the votes of a majority.
     *
     * <ol>
     *   <li>If a majority had already granted the lock to this owner with one and the same token, the request is a repeated
     *       one, and its token is that one.
     *   <li>Otherwise the token is the largest token of the votes plus 1.
     *   <li>A node whose token is more than {@code maxSkew} ahead of the other clocks is left out if the remaining nodes are a
     *       majority, because no majority would confirm its token.
     * </ol>
     *
     * @param votes the vote of each node that counts, by its number
     */
    static TokenPlan of(Map<Integer, Joined> votes, QuorumRules rules) {
        List<Entry<Integer, Joined>> repetition = largestRepetition(votes);
        return repetition.size() >= rules.majority()
                ? of(repetition.getFirst().getValue().token(), repetition)
                : next(votes, rules);
    }

    /** True if a majority has stored the token, so that the lock is acquired. */
    static boolean isConfirmed(Collection<Vote.Confirmation> answers, QuorumRules rules) {
        return answers.stream().filter(Vote.Confirmed.class::isInstance).count() >= rules.majority();
    }

    /** True if the token is confirmed, or another owner has prevented that. After faults of nodes, every answer matters. */
    boolean isDecided(Collection<Vote.Confirmation> answers, QuorumRules rules) {
        long overtaken = answers.stream()
                .filter(answer -> answer instanceof Vote.Refused refused
                        && (refused.reason() == Reason.NOT_OWNER || refused.reason() == Reason.OUTDATED))
                .count();
        return isConfirmed(answers, rules) || targets.size() - overtaken < rules.majority();
    }

    /** The largest group of nodes that had already granted the lock to this owner with one and the same token. */
    static List<Entry<Integer, Joined>> largestRepetition(Map<Integer, Joined> votes) {
        return votes.entrySet().stream()
                .filter(each -> each.getValue().before() == Before.OWN)
                .collect(Collectors.groupingBy(each -> each.getValue().token()))
                .values()
                .stream()
                .max(Comparator.comparingInt(List::size))
                .orElse(List.of());
    }

    private static TokenPlan next(Map<Integer, Joined> votes, QuorumRules rules) {
        List<Entry<Integer, Joined>> byToken = votes.entrySet().stream()
                .sorted(Comparator.comparingLong(each -> each.getValue().token()))
                .toList();
        int included = byToken.size();
        while (included > rules.majority() && !isConfirmable(byToken.subList(0, included), rules)) {
            included--;
        }
        List<Entry<Integer, Joined>> read = byToken.subList(0, included);
        if (!isConfirmable(read, rules)) {
            read = byToken;
        }
        return of(nextToken(read), read);
    }

    private static TokenPlan of(long token, List<Entry<Integer, Joined>> votes) {
        return new TokenPlan(token, votes.stream().map(Entry::getKey).sorted().toList());
    }

    private static long nextToken(List<Entry<Integer, Joined>> byToken) {
        return 1 + byToken.getLast().getValue().token();
    }

    private static boolean isConfirmable(List<Entry<Integer, Joined>> byToken, QuorumRules rules) {
        long token = nextToken(byToken);
        long maxSkewMicros = rules.maxSkew().toNanos() / 1_000;
        long confirming = byToken.stream()
                .filter(each -> token - each.getValue().clockMicros() <= maxSkewMicros)
                .count();
        return confirming >= rules.majority();
    }
}
