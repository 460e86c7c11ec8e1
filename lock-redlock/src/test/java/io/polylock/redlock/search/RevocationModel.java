// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.search;

import io.polylock.redlock.search.LockTable.Effect;
import io.polylock.redlock.search.LockTable.Owner;
import io.polylock.redlock.search.LockTable.Request;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Can a renewal confirm a lease that has had a successor? Any node may lose any lock at any time, which stands for a revocation, a
 * release, an expiry and a restart without data. Messages may be late or lost. The holder may try to regain any node at any time and any
 * number of times, which includes all that the real client does, and a client that never regains a node.
 *
 * @param dropped the rules that are not followed
 */
record RevocationModel(Set<RevocationModel.Rule> dropped) implements FactSearch.Model<RevocationModel.Fact> {

    enum Rule {
        /** A renewal itself takes no node on which the lock is free. */
        RENEWAL_TAKES_NO_NODE,
        /** A regained node does not count until the others have confirmed the lease. */
        REGAINED_NODE_WAITS,
        /** The others are asked after the join has arrived. */
        CONFIRMED_AFTER_THE_JOIN,
        /** Those others must be a majority. */
        CONFIRMED_BY_A_MAJORITY,
        /** A node that does not count yet does not confirm another one. */
        CONFIRMED_BY_NODES_THAT_COUNT,
        /** An assumption about the network: a join does not arrive after the client has stopped waiting for it. */
        NO_JOIN_AFTER_ITS_TIME_LIMIT
    }

    enum Fact {
        HOLDER_HAS_THE_LOCK,
        COMPETITOR_HAS_THE_LOCK,
        COMPETITOR_JOINED,
        COMPETITOR_CONFIRMED,
        HAD_A_SUCCESSOR,
        NOT_COUNTING,
        JOIN_SENT,
        JOIN_GIVEN_UP,
        JOINED,
        /** The answers of the next node, and of the one before, for regaining this node. */
        NEXT_ANSWERED,
        NEXT_COUNTED,
        PREVIOUS_ANSWERED,
        PREVIOUS_COUNTED,
        /** The answer to a renewal that began after the successor was granted. */
        RENEWAL_ANSWERED,
        RENEWAL_COUNTED
    }

    static final String REGAINED = "it counts for the holder again";
    static final String SUCCEEDED =
            "the competitor's token is confirmed, and the competitor acquires and releases the lock";

    /** The answer of one node to one renewal of the holder. Its facts are kept at the node {@code at}. */
    private enum Answer {
        OF_NEXT(Fact.NEXT_ANSWERED, Fact.NEXT_COUNTED, 1, "the next node"),
        OF_PREVIOUS(Fact.PREVIOUS_ANSWERED, Fact.PREVIOUS_COUNTED, 2, "the previous node"),
        TO_RENEWAL(Fact.RENEWAL_ANSWERED, Fact.RENEWAL_COUNTED, 0, "it");

        private final Fact answered;
        private final Fact counted;
        private final int distance;
        private final String sent;
        private final String received;

        Answer(Fact answered, Fact counted, int distance, String node) {
            this.answered = answered;
            this.counted = counted;
            this.distance = distance;
            this.sent = node + " confirms the lease, and the answer is under way";
            this.received = node + " confirms the lease, and the holder counts that";
        }
    }

    @Override
    public Facts<Fact> initialState() {
        return new Facts<Fact>(0).everywhere(Fact.HOLDER_HAS_THE_LOCK);
    }

    @Override
    public boolean isViolation(Facts<Fact> state) {
        return state.count(Fact.RENEWAL_COUNTED) >= Facts.MAJORITY;
    }

    @Override
    public void eventsAt(int node, Facts<Fact> state, BiConsumer<String, Facts<Fact>> events) {
        events.accept("the lock is revoked or lost", withOwner(state, node, Owner.NONE));
        regain(node, state, events);
        if (state.has(Fact.HAD_A_SUCCESSOR, node)) {
            answer(Answer.TO_RENEWAL, node, state, events);
        } else {
            compete(node, state, events);
        }
    }

    private void regain(int node, Facts<Fact> state, BiConsumer<String, Facts<Fact>> events) {
        Effect join = LockTable.effect(owner(state, node), Owner.HOLDER, Request.JOIN);
        Facts<Fact> joined = withOwner(state, node, join.owner());
        if (state.has(Fact.JOIN_GIVEN_UP, node)) {
            events.accept("the join arrives after its timeout", joined.without(Fact.JOIN_GIVEN_UP, node));
        }
        if (state.has(Fact.JOIN_SENT, node)) {
            Facts<Fact> givenUp = ended(state, node);
            events.accept(
                    "the join gets no answer",
                    follows(Rule.NO_JOIN_AFTER_ITS_TIME_LIMIT) ? givenUp : givenUp.with(Fact.JOIN_GIVEN_UP, node));
            events.accept(
                    "the holder's join arrives",
                    join.isAccepted() ? joined.moved(Fact.JOIN_SENT, Fact.JOINED, node) : givenUp);
            if (!follows(Rule.CONFIRMED_AFTER_THE_JOIN)) {
                askOthers(node, state, events);
            }
        } else if (state.has(Fact.JOINED, node)) {
            askOthers(node, state, events);
            events.accept("the others do not confirm the lease in time", ended(state, node));
            int counted =
                    (state.has(Fact.NEXT_COUNTED, node) ? 1 : 0) + (state.has(Fact.PREVIOUS_COUNTED, node) ? 1 : 0);
            if (counted >= (follows(Rule.CONFIRMED_BY_A_MAJORITY) ? Facts.MAJORITY : 1)) {
                events.accept(REGAINED, ended(state, node).without(Fact.NOT_COUNTING, node));
            }
        } else {
            Facts<Fact> sent = state.with(Fact.JOIN_SENT, node);
            events.accept(
                    "the holder sends a join",
                    follows(Rule.REGAINED_NODE_WAITS) ? sent.with(Fact.NOT_COUNTING, node) : sent);
        }
    }

    private void askOthers(int node, Facts<Fact> state, BiConsumer<String, Facts<Fact>> events) {
        answer(Answer.OF_NEXT, node, state, events);
        answer(Answer.OF_PREVIOUS, node, state, events);
    }

    /** The holder decides whether a node counts when its answer arrives. Any other answer than HELD is as good as none. */
    private void answer(Answer answer, int at, Facts<Fact> state, BiConsumer<String, Facts<Fact>> events) {
        int node = (at + answer.distance) % Facts.NODES;
        Effect effect = LockTable.effect(
                owner(state, node), Owner.HOLDER, follows(Rule.RENEWAL_TAKES_NO_NODE) ? Request.RENEW : Request.JOIN);
        if (state.has(answer.counted, at) || !(effect.isAccepted() || state.has(answer.answered, at))) {
            return;
        }
        Facts<Fact> answered = state.has(answer.answered, at)
                ? state
                : withOwner(state, node, effect.owner()).with(answer.answered, at);
        if (!state.has(Fact.NOT_COUNTING, node) || (node != at && !follows(Rule.CONFIRMED_BY_NODES_THAT_COUNT))) {
            events.accept(answer.received, answered.moved(answer.answered, answer.counted, at));
        } else {
            events.accept(answer.sent, answered);
        }
    }

    private static Facts<Fact> ended(Facts<Fact> state, int node) {
        return state.without(Fact.JOIN_SENT, node)
                .without(Fact.JOINED, node)
                .without(Fact.NEXT_ANSWERED, node)
                .without(Fact.NEXT_COUNTED, node)
                .without(Fact.PREVIOUS_ANSWERED, node)
                .without(Fact.PREVIOUS_COUNTED, node);
    }

    /** A node confirms a token only for the owner of the lock. An attempt that fails is the same as one that has lost its locks. */
    private static void compete(int node, Facts<Fact> state, BiConsumer<String, Facts<Fact>> events) {
        Effect join = LockTable.effect(owner(state, node), Owner.COMPETITOR, Request.JOIN);
        if (join.isAccepted() && state.count(Fact.COMPETITOR_CONFIRMED) == 0) {
            events.accept(
                    "the competitor joins", withOwner(state, node, join.owner()).with(Fact.COMPETITOR_JOINED, node));
        }
        if (owner(state, node) != Owner.COMPETITOR || state.count(Fact.COMPETITOR_JOINED) < Facts.MAJORITY) {
            return;
        }
        Facts<Fact> confirmed = state.with(Fact.COMPETITOR_CONFIRMED, node);
        if (confirmed.count(Fact.COMPETITOR_CONFIRMED) < Facts.MAJORITY) {
            events.accept("the competitor's token is confirmed", confirmed);
        } else {
            events.accept(
                    SUCCEEDED,
                    state.everywhere(Fact.HAD_A_SUCCESSOR)
                            .nowhere(Fact.COMPETITOR_JOINED)
                            .nowhere(Fact.COMPETITOR_CONFIRMED)
                            .nowhere(Fact.COMPETITOR_HAS_THE_LOCK));
        }
    }

    private static Owner owner(Facts<Fact> state, int node) {
        if (state.has(Fact.HOLDER_HAS_THE_LOCK, node)) {
            return Owner.HOLDER;
        }
        return state.has(Fact.COMPETITOR_HAS_THE_LOCK, node) ? Owner.COMPETITOR : Owner.NONE;
    }

    private static Facts<Fact> withOwner(Facts<Fact> state, int node, Owner owner) {
        Facts<Fact> free = state.without(Fact.HOLDER_HAS_THE_LOCK, node).without(Fact.COMPETITOR_HAS_THE_LOCK, node);
        return switch (owner) {
            case NONE -> free;
            case HOLDER -> free.with(Fact.HOLDER_HAS_THE_LOCK, node);
            case COMPETITOR -> free.with(Fact.COMPETITOR_HAS_THE_LOCK, node);
        };
    }

    private boolean follows(Rule rule) {
        return !dropped.contains(rule);
    }
}
