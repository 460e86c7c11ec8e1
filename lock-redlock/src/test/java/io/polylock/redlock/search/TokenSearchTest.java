// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redlock.internal.lease.ClientDecision;
import io.polylock.redlock.search.Scenario.CounterLoss;
import io.polylock.redlock.search.StateSearch.Report;
import io.polylock.redlock.search.StateSearch.Violation;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Searches all orders of messages and faults for a violation of the rules of fencing tokens. The package documentation
 * describes the search. The default build runs two small searches, and the suite {@code search} the others.
 */
class TokenSearchTest {

    private static final Set<String> HELPERS = Set.of("reported", "holds", "breaks");
    private static final int LIMIT = 6_000_000;
    private static final Duration ONE_MICRO = Duration.ofNanos(1_000);
    private static final Duration TEN_MICROS = Duration.ofNanos(10_000);
    private static final Duration WITHIN_SKEW = Duration.ofMillis(900);
    private static final Duration BEYOND_SKEW = Duration.ofSeconds(5);
    private static final Duration FAR_BEYOND_SKEW = Duration.ofHours(1);
    private static final Duration QUARANTINE = Duration.ofSeconds(61);

    /** Time does not pass. Two attempts can compute the same token from different votes. */
    static final Scenario WITHOUT_TIME = Scenario.allRules().withClocks(Duration.ZERO, ONE_MICRO, ONE_MICRO);

    private static final Scenario SKEWED = Scenario.allRules().withClocks(Duration.ZERO, WITHIN_SKEW, WITHIN_SKEW);

    /** With two nodes the search can include more faults. */
    private static final Scenario WITH_COUNTER_LOSS = Scenario.allRules()
            .withClocks(Duration.ZERO, Duration.ZERO)
            .withDecision(ClientDecision.of(2))
            .withTime(1, TEN_MICROS)
            .withRepeatedRequests(1)
            .withCounterLoss(CounterLoss.CLOCK_HAS_PASSED_THE_TOKEN);

    @Nested
    class WithAllRulesTokensAreUniqueAndIncrease {

        @Test
        @Tag("search")
        void withoutTimeOnEqualClocks() {
            holds(Scenario.allRules());
        }

        @Test
        void withoutTimeOnTwoNodes() {
            holds(Scenario.allRules().withClocks(Duration.ZERO, Duration.ZERO).withDecision(ClientDecision.of(2)));
        }

        @Test
        @Tag("search")
        void withoutTimeOnClocksThatDifferByAMicrosecond() {
            holds(WITHOUT_TIME);
        }

        @Test
        @Tag("search")
        void whenARequestArrivesTwice() {
            holds(WITHOUT_TIME.withRepeatedRequests(1));
        }

        @Test
        @Tag("search")
        void whenTheLocksAreHandedOver() {
            holds(WITHOUT_TIME.withHandOver().withRepeatedRequests(2));
        }

        @Test
        @Tag("search")
        void whenTheLocksAreHandedOverOnSkewedClocksAndANodeRestartsEmpty() {
            holds(SKEWED.withHandOver().withRepeatedRequests(1).withRestarts(1).withTime(1, QUARANTINE));
        }

        @Test
        @Tag("search")
        void whenCountersAreLostThatTheClockHasPassed() {
            holds(SKEWED.withTime(1, Duration.ofSeconds(1)).withCounterLoss(CounterLoss.CLOCK_HAS_PASSED_THE_TOKEN));
        }

        @Test
        @Tag("search")
        void whenCountersAreLostAndRequestsArriveTwice() {
            holds(WITH_COUNTER_LOSS);
        }

        @Test
        @Tag("search")
        void whenANodeRestartsEmptyOnSkewedClocks() {
            holds(SKEWED.withRestarts(1));
        }

        @Test
        @Tag("search")
        void whenANodeRestartsEmptyAndCountsOnClocksBeyondMaxSkew() {
            holds(Scenario.allRules()
                    .withClocks(Duration.ZERO, Duration.ZERO, BEYOND_SKEW)
                    .withRestarts(1)
                    .withTime(1, QUARANTINE));
        }

        @Test
        @Tag("search")
        void whenANodeRestartsEmptyAndRequestsArriveTwice() {
            holds(SKEWED.withRestarts(1).withRepeatedRequests(1));
        }

        @Test
        @Tag("search")
        void whenANodeRestartsEmptyAndCountsOnSkewedClocks() {
            holds(SKEWED.withRestarts(1).withTime(1, QUARANTINE));
        }
    }

    /**
     * In the examples, A and B are attempts, the nodes are 0, 1 and 2, tokens are in microseconds, and clocks show 0
     * unless the example says otherwise.
     */
    @Nested
    class AViolationIsFound {

        /**
         * The clocks of nodes 1 and 2 are one microsecond ahead. A joins 0, then B joins 0 and owns the lock there. A
         * joins 1 and takes the number 2, which nodes 0 and 1 confirm. B joins 2 and also takes 2, which nodes 0 and 2
         * confirm.
         */
        @Test
        @Tag("search")
        void withoutTheOwnerCheck() {
            breaks(WITHOUT_TIME.without(SearchedNode.Rule.OWNER_CHECK));
        }

        /**
         * As without the owner check, but A's join arrives at node 0 a second time after B's confirm. A owns the lock
         * there again, and the counter is 3. Node 0 confirms 2 for A.
         */
        @Test
        @Tag("search")
        void ifAnOutdatedTokenIsConfirmedAndARequestArrivesTwice() {
            breaks(WITHOUT_TIME.withRepeatedRequests(1).without(SearchedNode.Rule.NOT_OUTDATED));
        }

        /**
         * The clocks of nodes 1 and 2 are 0.9 s ahead. A joins 0, then B joins 0. A joins 1 and B joins 2, and both
         * take the number 900,001. Nodes 0 and 2 confirm it for B. Node 2 restarts empty, and a late join and confirm
         * of A arrive there. Nodes 1 and 2 confirm the number for A.
         */
        @Test
        @Tag("search")
        void ifNodesConfirmWhoseVotesWereNotUsedAndOneRestartsEmpty() {
            breaks(SKEWED.withRestarts(1).without(DecisionWithoutRule.Rule.READ_WHERE_CONFIRMED));
        }

        /** A succeeds on node 0 with token 1, and B on node 1 with token 1. */
        @Test
        void ifHalfOfTheNodesAreAQuorum() {
            breaks(Scenario.allRules().without(DecisionWithoutRule.Rule.MAJORITY));
        }

        /**
         * A succeeds on 0 and 1 with token 1 and releases. B joins 0 and 1, reads 0 and 0, and succeeds with token 1.
         */
        @Test
        @Tag("search")
        void ifTheCounterEndsWithTheLock() {
            breaks(Scenario.allRules().without(SearchedNode.Rule.COUNTER_STAYS));
        }

        /**
         * The clocks of nodes 1 and 2 are 0.9 s ahead. A succeeds on 0 and 1 with token 900,001. Node 0 restarts empty.
         * B joins 0 and 2 and succeeds with the same token.
         */
        @Test
        @Tag("search")
        void ifTheVotesOfNodesWithoutTheirDataCount() {
            breaks(SKEWED.withRestarts(1).without(DecisionWithoutRule.Rule.QUARANTINE));
        }

        /**
         * There are two nodes, and A and B both take the number 2. Node 0 confirms it for B, and node 1 for A. Then A's
         * join arrives at node 0 again, and B's join at node 1. Both nodes lose their counters. Node 0 confirms 2 for
         * A, and node 1 for B.
         */
        @Test
        @Tag("search")
        void ifANodeConfirmsWithoutAStoredToken() {
            breaks(WITH_COUNTER_LOSS.withRepeatedRequests(2).without(SearchedNode.Rule.COUNTER_PRESENT));
        }

        @Test
        @Tag("search")
        void ifACounterEndsBeforeTheClockHasPassedIt() {
            breaks(Scenario.allRules().withCounterLoss(CounterLoss.CLOCK_HAS_REACHED_THE_MINTING));
        }

        /**
         * The clocks of nodes 1 and 2 are 0.9 s ahead. A joins 0, then B joins 0. A joins 1 and B joins 2, and both
         * take the number 900,001. Node 0 confirms it for B and restarts empty. A's join arrives there again, and nodes
         * 0 and 1 confirm the number for A. Node 2 confirms it for B.
         */
        @Test
        @Tag("search")
        void ifANodeConfirmsInAnotherIncarnationThanItGrantedIn() {
            breaks(SKEWED.withRestarts(1).withRepeatedRequests(1).without(SearchedNode.Rule.SAME_INCARNATION));
        }

        /**
         * The clock of node 2 is 1 h ahead. A succeeds on 0 and 2 with a token of 1 h. Node 0 restarts empty, and its
         * memory grows old enough to count. B succeeds on 0 and 1 with a token of 61 s, which is smaller.
         */
        @Test
        @Tag("search")
        void ifATokenFarAheadOfTheClockIsConfirmed() {
            breaks(Scenario.allRules()
                    .withClocks(Duration.ZERO, Duration.ZERO, FAR_BEYOND_SKEW)
                    .withRestarts(1)
                    .withTime(1, QUARANTINE)
                    .without(SearchedNode.Rule.NOT_AHEAD));
        }
    }

    /**
     * These rules are needed only with certain faults. Without the fault, the search finds no violation. A join that
     * returned the counter without creating a token would always need both.
     */
    @Nested
    class TokensAreUniqueAndIncreaseWithout {

        @Test
        @Tag("search")
        void usingTheVotesOfConfirmingNodesIfNoNodeLosesItsData() {
            holds(WITHOUT_TIME.without(DecisionWithoutRule.Rule.READ_WHERE_CONFIRMED));
        }

        @Test
        @Tag("search")
        void refusingOutdatedTokensIfNoRequestArrivesTwice() {
            holds(WITHOUT_TIME.without(SearchedNode.Rule.NOT_OUTDATED));
        }
    }

    @Test
    @Tag("search")
    void noAttemptSucceedsIfAllClocksDifferByMoreThanMaxSkew() {
        Report report = reported(Scenario.allRules().withClocks(BEYOND_SKEW.negated(), Duration.ZERO, BEYOND_SKEW));

        assertThat(report.granted()).isZero();
    }

    static void holds(Scenario scenario) {
        Report report = reported(scenario);
        assertThat(report.violation()).isEmpty();
        assertThat(report.granted()).as("attempts that succeed").isEqualTo(scenario.attempts());
    }

    private static void breaks(Scenario scenario) {
        assertThat(reported(scenario).violation()).isPresent();
    }

    private static Report reported(Scenario scenario) {
        Report report = StateSearch.search(scenario, LIMIT);
        String claim = StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> !HELPERS.contains(frame.getMethodName()))
                        .findFirst()
                        .orElseThrow()
                        .getMethodName());
        System.out.printf(
                "%s: %,d states, %,d requests to nodes, %.1f s%n",
                claim, report.states(), report.requests(), report.took().toMillis() / 1_000.0);
        report.violation().ifPresent(TokenSearchTest::print);
        return report;
    }

    private static void print(Violation violation) {
        System.out.println("    " + violation.rule() + ":");
        violation.schedule().forEach(move -> System.out.println("      " + move));
    }
}
