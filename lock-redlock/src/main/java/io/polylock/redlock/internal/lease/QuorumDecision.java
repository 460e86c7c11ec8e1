// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import io.polylock.redlock.internal.node.QuorumRules;
import io.polylock.spi.Vote.Joined;
import io.polylock.spi.Vote.Joined.Before;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Counts the votes of one attempt and decides whether it has a majority. Uses no clock and no I/O, so that the tests can search
 * all combinations of votes. For one thread at a time.
 *
 * <p>Source: <a href="https://redis.io/docs/latest/develop/use/patterns/distributed-locks/">Redlock</a>, steps 2 and 3.
 */
final class QuorumDecision {

    enum Purpose {
        ACQUIRE,
        HAND_OVER
    }

    /** The result of the votes so far. It is {@link #OPEN} as long as a further vote can change it. */
    enum Verdict {
        OPEN,
        /** A majority has granted the lock. */
        JOINED,
        /** Other owners hold the lock on so many nodes that no majority is left. */
        CONTENDED,
        /** The giver of a hand-over did not hold the lock on so many nodes that no majority is left. */
        GIVER_IS_NOT_OWNER,
        /** So many nodes did not answer, or do not count, that there is no majority for any of the other results. */
        UNAVAILABLE,
        /** Two nodes have the same incarnation, so they are one store. */
        ONE_STORE_TWICE
    }

    private final QuorumRules rules;
    private final Purpose purpose;

    /** The votes that count, by the number of the node. */
    private final Map<Integer, Joined> votes = new TreeMap<>();

    private final List<Duration> freeIn = new ArrayList<>();
    private final List<Duration> quarantines = new ArrayList<>();
    private List<Integer> sameStore = List.of();
    private int counted;
    private int fromGiver;
    private int contended;
    private int silent;

    QuorumDecision(QuorumRules rules, Purpose purpose) {
        this.rules = rules;
        this.purpose = purpose;
    }

    /** Counts a node that has granted the lock. */
    void joined(int node, Joined vote) {
        Optional<Duration> quarantine = rules.quarantineLeft(vote.age());
        if (quarantine.isPresent()) {
            quarantines.add(quarantine.get());
            return;
        }
        votes.forEach((other, known) -> {
            if (known.incarnation().equals(vote.incarnation())) {
                sameStore = List.of(Math.min(node, other), Math.max(node, other));
            }
        });
        votes.put(node, vote);
        counted++;
        if (vote.before() != Before.FREE) {
            fromGiver++;
        }
    }

    /** Counts the grant of a node that does not vote. Its hand-over succeeds only if the giver held the lock. */
    void granted() {
        counted++;
        fromGiver++;
    }

    /** Counts a node on which another owner holds the lock. */
    void contended(Optional<Duration> left) {
        contended++;
        left.ifPresent(freeIn::add);
    }

    /** Counts a node without an answer. */
    void silent() {
        silent++;
    }

    /** The remaining quarantine of each node whose vote does not count, the shortest first. */
    List<Duration> quarantines() {
        return quarantines.stream().sorted().toList();
    }

    Verdict verdict() {
        int majority = rules.majority();
        if (!sameStore.isEmpty()) {
            return Verdict.ONE_STORE_TWICE;
        }
        if (rules.nodes() - silent - quarantines.size() < majority) {
            return Verdict.UNAVAILABLE;
        }
        if ((purpose == Purpose.ACQUIRE ? counted : fromGiver) >= majority) {
            return Verdict.JOINED;
        }
        if (rules.nodes() - contended < majority) {
            return Verdict.CONTENDED;
        }
        if (purpose == Purpose.HAND_OVER && rules.nodes() - contended - (counted - fromGiver) < majority) {
            return Verdict.GIVER_IS_NOT_OWNER;
        }
        if (open() > 0) {
            return Verdict.OPEN;
        }
        return purpose == Purpose.ACQUIRE ? Verdict.CONTENDED : Verdict.UNAVAILABLE;
    }

    /**
     * True if further votes cannot change the result. A repeated request gets the token of the first one only from the majority
     * that confirmed it, which may answer later than another majority.
     */
    boolean isJoinDecided() {
        if (verdict() != Verdict.JOINED) {
            return verdict() != Verdict.OPEN;
        }
        int sameToken = TokenPlan.largestRepetition(votes).size();
        return sameToken == 0 || sameToken >= rules.majority() || sameToken + open() < rules.majority();
    }

    /** How many nodes may still answer. */
    private int open() {
        return rules.nodes() - counted - quarantines.size() - contended - silent;
    }

    /** The numbers of the two nodes that are one store; empty if all differ. */
    List<Integer> sameStore() {
        return sameStore;
    }

    /**
     * The time until a majority can be free, after {@link Verdict#CONTENDED}. The nodes that have not answered or do not count may
     * be free or taken, which gives an earliest and a latest time. If these differ, a record may belong to a former owner, and
     * the time is unknown.
     *
     * @param tolerance the largest difference between the records of one holder
     */
    Optional<Duration> freeIn(Duration tolerance) {
        // With split votes, the next attempt has another result only after one record has expired.
        int fewestToExpire = Math.max(1, contended - (rules.nodes() - rules.majority()));
        int mostToExpire = rules.majority() - counted;
        if (freeIn.size() < mostToExpire) {
            return Optional.empty();
        }
        List<Duration> candidates = freeIn.stream().sorted().toList().subList(fewestToExpire - 1, mostToExpire);
        Duration spread = candidates.getLast().minus(candidates.getFirst());
        Duration median = candidates.get((candidates.size() - 1) / 2);
        return spread.compareTo(tolerance) <= 0 ? Optional.of(median) : Optional.empty();
    }

    /** The fencing token, after {@link Verdict#JOINED}. */
    TokenPlan tokenPlan() {
        return TokenPlan.of(votes, rules);
    }

    /** The vote of a node that has joined and counts. */
    Joined vote(int node) {
        return Objects.requireNonNull(votes.get(node), "the node has not joined");
    }
}
