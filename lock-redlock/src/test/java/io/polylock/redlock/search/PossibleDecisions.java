// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.search;

import io.polylock.redlock.search.Attempt.Exchange;
import io.polylock.redlock.search.Attempt.Phase;
import io.polylock.redlock.search.Decision.Plan;
import io.polylock.spi.Vote;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * The decisions that a client can make for an attempt, one for each set of answers that may have arrived. The search chooses
 * the answers only when the client decides, because until then a late answer is the same as a lost one.
 *
 * @param plans the possible plans after phase 1
 * @param mayGrant whether the attempt can succeed now
 * @param cannotSucceed whether the attempt cannot succeed any more unless a request arrives twice
 */
record PossibleDecisions(List<Plan> plans, boolean mayGrant, boolean cannotSucceed) {

    static PossibleDecisions of(Attempt attempt, Decision decision) {
        Set<Plan> plans = new LinkedHashSet<>();
        choose(attempt.exchanges(), Exchange::answers, List.of())
                .forEach(answers -> decision.plan(answers).ifPresent(plans::add));
        attempt.plan().ifPresent(plans::remove); // a second round leaves out a node of the first
        boolean isConfirming = attempt.phase() == Phase.CONFIRMING;
        return new PossibleDecisions(
                List.copyOf(plans),
                isConfirming && mayGrant(attempt, attempt.exchanges(), decision),
                isConfirming && attempt.plansLeft() == 0 && !mayGrant(attempt, atBest(attempt), decision));
    }

    private static boolean mayGrant(Attempt attempt, List<Exchange> exchanges, Decision decision) {
        Plan plan = attempt.plan().orElseThrow();
        return choose(exchanges, Exchange::replies, List.of()).stream()
                .anyMatch(replies -> decision.granted(plan, replies));
    }

    /** The answers if every node that is still to be asked confirms. */
    private static List<Exchange> atBest(Attempt attempt) {
        List<Exchange> best = new ArrayList<>();
        for (int node = 0; node < attempt.exchanges().size(); node++) {
            Exchange exchange = attempt.exchanges().get(node);
            boolean ahead = !exchange.confirmed() && attempt.target(node).isPresent();
            best.add(ahead ? new Exchange(true, List.of(), true, List.of(new Vote.Confirmed())) : exchange);
        }
        return best;
    }

    private static <T> List<List<Optional<T>>> choose(
            List<Exchange> exchanges, Function<Exchange, List<T>> answersOf, List<Optional<T>> chosen) {
        if (chosen.size() == exchanges.size()) {
            return List.of(chosen);
        }
        List<List<Optional<T>>> all = new ArrayList<>(choose(exchanges, answersOf, and(chosen, Optional.empty())));
        for (T answer : answersOf.apply(exchanges.get(chosen.size()))) {
            all.addAll(choose(exchanges, answersOf, and(chosen, Optional.of(answer))));
        }
        return List.copyOf(all);
    }

    private static <T> List<Optional<T>> and(List<Optional<T>> list, Optional<T> last) {
        List<Optional<T>> longer = new ArrayList<>(list);
        longer.add(last);
        return longer;
    }
}
