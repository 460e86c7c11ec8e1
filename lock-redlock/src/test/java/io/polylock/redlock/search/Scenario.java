// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.search;

import io.polylock.redlock.internal.lease.ClientDecision;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The events that a search tries.
 *
 * @param attempts the number of attempts. The first one begins first, the others at any later time in their order
 * @param secondAttempt whether the second attempt is independent or takes the lock over, and which attempt has two rounds
 * @param clocks the offset of each node's clock
 * @param ticks how often time may pass
 * @param tick how much time passes each time
 * @param repeated how many requests may arrive twice
 * @param restarts how many nodes may restart without data
 * @param counterLoss when a node may lose its fencing counter
 * @param decision the decision of the clients
 * @param dropped the rules that the nodes do not follow
 */
record Scenario(
        int attempts,
        Invocation secondAttempt,
        List<Duration> clocks,
        int ticks,
        Duration tick,
        int repeated,
        int restarts,
        CounterLoss counterLoss,
        Decision decision,
        Set<SearchedNode.Rule> dropped) {

    enum Invocation {
        /** At any time. */
        INDEPENDENT,
        /** After the success of the first attempt, whose lock it takes over. */
        HAND_OVER,
        /** At any time, and the first attempt may confirm a second token, which it computes from any of its votes. */
        BESIDE_TWO_ROUNDS,
        /** At any time, and it may confirm a second token itself. */
        WITH_TWO_ROUNDS
    }

    /** When a node may lose its fencing counter. */
    enum CounterLoss {
        NEVER,
        /** If the node's clock has reached the time from which the token of the counter was created. The token is one larger. */
        CLOCK_HAS_REACHED_THE_MINTING,
        /** If the node's clock is ahead of the counter, as when a real counter expires. */
        CLOCK_HAS_PASSED_THE_TOKEN
    }

    /**
     * Three nodes with equal clocks and all rules, and two attempts. Messages may be late or lost, and nodes may lose the lock.
     * Time does not pass.
     */
    static Scenario allRules() {
        return new Scenario(
                2,
                Invocation.INDEPENDENT,
                List.of(Duration.ZERO, Duration.ZERO, Duration.ZERO),
                0,
                Duration.ZERO,
                0,
                0,
                CounterLoss.NEVER,
                ClientDecision.of(3),
                EnumSet.noneOf(SearchedNode.Rule.class));
    }

    Scenario withHandOver() {
        return with(Invocation.HAND_OVER);
    }

    /** The number of rounds in which an attempt may confirm a token. */
    int rounds(int attempt) {
        return secondAttempt == (attempt == 0 ? Invocation.BESIDE_TWO_ROUNDS : Invocation.WITH_TWO_ROUNDS) ? 2 : 1;
    }

    Scenario with(Invocation invocation) {
        return new Scenario(
                attempts, invocation, clocks, ticks, tick, repeated, restarts, counterLoss, decision, dropped);
    }

    Scenario withAttempts(int count) {
        return new Scenario(
                count, secondAttempt, clocks, ticks, tick, repeated, restarts, counterLoss, decision, dropped);
    }

    Scenario withClocks(Duration... offsets) {
        return new Scenario(
                attempts,
                secondAttempt,
                List.of(offsets),
                ticks,
                tick,
                repeated,
                restarts,
                counterLoss,
                decision,
                dropped);
    }

    Scenario withTime(int count, Duration each) {
        return new Scenario(
                attempts, secondAttempt, clocks, count, each, repeated, restarts, counterLoss, decision, dropped);
    }

    Scenario withRepeatedRequests(int requests) {
        return new Scenario(
                attempts, secondAttempt, clocks, ticks, tick, requests, restarts, counterLoss, decision, dropped);
    }

    Scenario withRestarts(int count) {
        return new Scenario(
                attempts, secondAttempt, clocks, ticks, tick, repeated, count, counterLoss, decision, dropped);
    }

    Scenario withCounterLoss(CounterLoss when) {
        return new Scenario(attempts, secondAttempt, clocks, ticks, tick, repeated, restarts, when, decision, dropped);
    }

    Scenario withDecision(Decision other) {
        return new Scenario(
                attempts, secondAttempt, clocks, ticks, tick, repeated, restarts, counterLoss, other, dropped);
    }

    Scenario without(DecisionWithoutRule.Rule rule) {
        return withDecision(DecisionWithoutRule.allRules(clocks.size()).without(rule));
    }

    Scenario without(SearchedNode.Rule rule, SearchedNode.Rule... more) {
        return new Scenario(
                attempts,
                secondAttempt,
                clocks,
                ticks,
                tick,
                repeated,
                restarts,
                counterLoss,
                decision,
                EnumSet.of(rule, more));
    }

    /** The time after so many ticks. */
    long micros(int passed) {
        return passed * (tick.toNanos() / 1_000);
    }
}
