// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redlock.RedlockOptions.Tokens;
import io.polylock.redlock.internal.lease.QuorumDecision.Purpose;
import io.polylock.redlock.internal.lease.QuorumDecision.Verdict;
import io.polylock.redlock.internal.node.QuorumRules;
import io.polylock.spi.Vote;
import io.polylock.spi.Vote.Joined;
import io.polylock.spi.Vote.Joined.Before;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuorumDecisionTest {

    private static final Duration QUARANTINE = Duration.ofSeconds(61);
    private static final Duration SKEW = Duration.ofSeconds(1);
    private static final Duration TOLERANCE = Duration.ofSeconds(1);
    private static final long NOW = 1_000_000_000L;

    private static QuorumRules rules(int nodes, Duration quarantine, Duration maxSkew) {
        return new QuorumRules(nodes, Tokens.FENCED, TOLERANCE, quarantine.minus(maxSkew), maxSkew);
    }

    private static QuorumDecision ofFive() {
        return new QuorumDecision(rules(5, QUARANTINE, SKEW), Purpose.ACQUIRE);
    }

    private static Joined joined(int node, long token) {
        return joined(node, token, Before.FREE);
    }

    private static Joined joined(int node, long token, Before before) {
        return new Joined(token, "memory " + node, QUARANTINE, NOW, before);
    }

    @Test
    void aMajorityIsMoreThanHalf() {
        int[] quorums = {1, 3, 5, 7};
        for (int nodes : quorums) {
            assertThat(rules(nodes, QUARANTINE, SKEW).majority()).isEqualTo((nodes + 1) / 2);
        }
    }

    @Test
    void theVerdictIsOpenUntilAMajorityHasJoined() {
        QuorumDecision decision = ofFive();
        decision.joined(0, joined(0, NOW));
        decision.joined(1, joined(1, NOW));
        assertThat(decision.verdict()).isEqualTo(Verdict.OPEN);

        decision.joined(4, joined(4, NOW));

        assertThat(decision.verdict()).isEqualTo(Verdict.JOINED);
    }

    @Test
    void theTokenIsTheLargestOneThatWasReadPlusOne() {
        QuorumDecision decision = ofFive();
        decision.joined(3, joined(3, NOW + 7));
        decision.joined(0, joined(0, NOW));
        decision.joined(1, joined(1, NOW + 3));

        assertThat(decision.tokenPlan()).isEqualTo(new TokenPlan(NOW + 8, List.of(0, 1, 3)));
    }

    @Test
    void aRepeatedRequestGetsTheSameToken() {
        QuorumDecision decision = ofFive();
        for (int node : new int[] {0, 1, 3}) {
            decision.joined(node, joined(node, NOW + 8, Before.OWN));
        }
        decision.joined(2, joined(2, NOW + 9, Before.OWN));

        assertThat(decision.tokenPlan()).isEqualTo(new TokenPlan(NOW + 8, List.of(0, 1, 3)));
    }

    @Test
    void aSplitVoteWithASilentNodeIsContention() {
        QuorumDecision decision = ofFive();
        decision.joined(0, joined(0, NOW));
        decision.joined(1, joined(1, NOW));
        decision.contended(Optional.of(Duration.ofSeconds(9)));
        decision.contended(Optional.of(Duration.ofSeconds(5)));
        assertThat(decision.verdict()).isEqualTo(Verdict.OPEN);

        decision.silent();

        assertThat(decision.verdict()).isEqualTo(Verdict.CONTENDED);
        assertThat(decision.freeIn(TOLERANCE))
                .as("the time until three nodes are free")
                .contains(Duration.ofSeconds(5));
    }

    @Test
    void theLockIsContendedOnceOthersHoldAMajority() {
        QuorumDecision decision = ofFive();
        for (int seconds : new int[] {9, 3, 6}) {
            assertThat(decision.verdict()).isEqualTo(Verdict.OPEN);
            decision.contended(Optional.of(Duration.ofSeconds(seconds)));
        }

        assertThat(decision.verdict()).isEqualTo(Verdict.CONTENDED);
    }

    @ParameterizedTest
    @CsvSource({
        "60 60 60 120 120, 60",
        "60 60 60 120, 60",
        "59 60 60, 60",
        "60 60 61, 60",
        "3 60 60 60, 60",
        "free free 60 60 120, 60",
        "free free 60 60, 60",
        "new new free 60 60, 60",
        "endless endless 60 60 60, 60",
        "60 60 120 120, unknown",
        "60 120 120, unknown",
        "3 60 60, unknown",
        "free 60 120, unknown",
        "endless 60 60, unknown",
        "endless endless endless 60 60, unknown"
    })
    void theRemainingTimeIsReportedOnlyIfMissingAnswersCannotChangeIt(String answers, String seconds) {
        QuorumDecision decision = ofFive();
        List<String> nodes = List.of(answers.split(" "));
        for (int node = 0; node < 5; node++) {
            String answer = node < nodes.size() ? nodes.get(node) : "silent";
            switch (answer) {
                case "silent" -> decision.silent();
                case "free" -> decision.joined(node, joined(node, NOW));
                case "new" -> decision.joined(node, new Joined(NOW, "memory " + node, Duration.ZERO, NOW, Before.FREE));
                case "endless" -> decision.contended(Optional.empty());
                default -> decision.contended(Optional.of(Duration.ofSeconds(Long.parseLong(answer))));
            }
        }

        assertThat(decision.verdict()).isEqualTo(Verdict.CONTENDED);
        assertThat(decision.freeIn(TOLERANCE)
                        .map(left -> String.valueOf(left.toSeconds()))
                        .orElse("unknown"))
                .isEqualTo(seconds);
    }

    @Test
    void theLockIsUnavailableIfAMajorityDoesNotAnswer() {
        QuorumDecision decision = ofFive();
        decision.joined(0, joined(0, NOW));
        decision.contended(Optional.empty());
        decision.silent();
        decision.silent();
        assertThat(decision.verdict()).isEqualTo(Verdict.OPEN);

        decision.silent();

        assertThat(decision.verdict()).isEqualTo(Verdict.UNAVAILABLE);
    }

    @Test
    void aYoungMemoryDoesNotCount() {
        QuorumDecision decision = ofFive();
        Joined young = new Joined(NOW, "young", QUARANTINE.minusMillis(1), NOW, Before.FREE);
        decision.joined(0, joined(0, NOW));
        decision.joined(1, joined(1, NOW));
        decision.joined(2, young);
        assertThat(decision.verdict()).isEqualTo(Verdict.OPEN);

        decision.silent();
        decision.silent();

        assertThat(decision.verdict()).isEqualTo(Verdict.UNAVAILABLE);
    }

    @Test
    void twoNodesWithOneIncarnationAreOneStore() {
        QuorumDecision decision = ofFive();
        decision.joined(1, joined(0, NOW));
        decision.joined(3, joined(0, NOW));

        assertThat(decision.verdict()).isEqualTo(Verdict.ONE_STORE_TWICE);
        assertThat(decision.sameStore()).containsExactly(1, 3);
    }

    @Test
    void aTokenThatNoMajorityWouldConfirmIsLeftOut() {
        QuorumDecision decision = ofFive();
        long far = NOW + SKEW.toNanos() / 1_000 + 1;
        for (int node = 0; node < 3; node++) {
            decision.joined(node, joined(node, NOW + node));
        }
        decision.joined(3, new Joined(far, "ahead", QUARANTINE, far, Before.FREE));

        assertThat(decision.tokenPlan()).isEqualTo(new TokenPlan(NOW + 3, List.of(0, 1, 2)));
    }

    @Test
    void aHandOverNeedsAMajorityThatTheGiverHeld() {
        QuorumDecision decision = new QuorumDecision(rules(3, QUARANTINE, SKEW), Purpose.HAND_OVER);
        decision.joined(0, joined(0, NOW, Before.GIVERS));
        decision.joined(1, joined(1, NOW, Before.FREE));
        assertThat(decision.verdict()).isEqualTo(Verdict.OPEN);

        decision.joined(2, joined(2, NOW, Before.FREE));

        assertThat(decision.verdict()).isEqualTo(Verdict.GIVER_IS_NOT_OWNER);
    }

    @Test
    void aMissingAnswerDoesNotDenyTheGiver() {
        QuorumDecision free = new QuorumDecision(rules(3, QUARANTINE, SKEW), Purpose.HAND_OVER);
        free.joined(0, joined(0, NOW, Before.GIVERS));
        free.joined(1, joined(1, NOW, Before.FREE));
        free.silent();
        QuorumDecision taken = new QuorumDecision(rules(3, QUARANTINE, SKEW), Purpose.HAND_OVER);
        taken.joined(0, joined(0, NOW, Before.GIVERS));
        taken.contended(Optional.empty());
        taken.silent();

        assertThat(free.verdict()).isEqualTo(Verdict.UNAVAILABLE);
        assertThat(taken.verdict()).isEqualTo(Verdict.UNAVAILABLE);
    }

    @Test
    void theConfirmationIsDecidedOnceNoMajorityIsLeft() {
        QuorumDecision decision = ofFive();
        for (int node = 0; node < 4; node++) {
            decision.joined(node, joined(node, NOW));
        }
        TokenPlan plan = decision.tokenPlan();
        QuorumRules rules = rules(5, Duration.ZERO, Duration.ZERO);
        List<Vote.Confirmation> answers =
                List.of(new Vote.Confirmed(), new Vote.Refused(Vote.Refused.Reason.NOT_OWNER), new Vote.Confirmed());

        assertThat(plan.isDecided(answers, rules)).isFalse();
        assertThat(plan.isDecided(Collections.nCopies(2, answers.get(1)), rules))
                .isTrue();
        assertThat(TokenPlan.isConfirmed(answers, rules)).isFalse();
    }
}
