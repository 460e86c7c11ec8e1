// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import io.polylock.redlock.RedlockOptions;
import io.polylock.redlock.RedlockTestAccess;
import io.polylock.redlock.internal.lease.QuorumDecision.Purpose;
import io.polylock.redlock.internal.lease.QuorumDecision.Verdict;
import io.polylock.redlock.internal.node.QuorumRules;
import io.polylock.redlock.search.Decision;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Vote;
import io.polylock.spi.Vote.Joined;
import io.polylock.spi.Vote.Joined.Before;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The decision of the real client, which is a {@link QuorumDecision}. The search does not say whether an attempt is a
 * hand-over. It is taken for one if a vote says that the giver held the lock. Otherwise the attempt can acquire more than a
 * real hand-over, which the search may allow.
 */
public final class ClientDecision implements Decision {

    private final QuorumRules rules;

    private ClientDecision(QuorumRules rules) {
        this.rules = rules;
    }

    /** The client of a quorum of so many nodes, with the default options. */
    public static ClientDecision of(int nodes) {
        return new ClientDecision(RedlockTestAccess.rules(RedlockOptions.DEFAULTS, nodes));
    }

    @Override
    public Optional<Plan> plan(List<Optional<Vote.Join>> answers) {
        boolean isHandover = answers.stream()
                .flatMap(Optional::stream)
                .anyMatch(vote -> vote instanceof Joined joined && joined.before() == Before.GIVERS);
        QuorumDecision decision = new QuorumDecision(rules, isHandover ? Purpose.HAND_OVER : Purpose.ACQUIRE);
        for (int node = 0; node < answers.size(); node++) {
            count(decision, node, answers.get(node));
        }
        if (decision.verdict() != Verdict.JOINED) {
            return Optional.empty();
        }
        TokenPlan plan = decision.tokenPlan();
        return Optional.of(new Plan(
                plan.token(),
                IntStream.range(0, answers.size())
                        .mapToObj(node -> plan.targets().contains(node)
                                ? Optional.of(decision.vote(node).incarnation())
                                : Optional.<String>empty())
                        .toList()));
    }

    private static void count(QuorumDecision decision, int node, Optional<Vote.Join> answer) {
        if (answer.isEmpty()) {
            decision.silent();
        } else if (answer.get() instanceof Joined joined) {
            decision.joined(node, joined);
        } else {
            decision.contended(((Acquisition.Contended) answer.get()).freeIn());
        }
    }

    @Override
    public boolean granted(Plan plan, List<Optional<Vote.Confirmation>> answers) {
        return TokenPlan.isConfirmed(answers.stream().flatMap(Optional::stream).toList(), rules);
    }

    @Override
    public Duration maxSkew() {
        return rules.maxSkew();
    }
}
