// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.search;

import io.polylock.redlock.search.LockTable.Effect;
import io.polylock.redlock.search.LockTable.Owner;
import io.polylock.redlock.search.LockTable.Request;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Can a competitor find a majority while a lease is valid and was not revoked? Nodes restart without data, locks expire unless the
 * last renewal has counted them, and messages may be lost or arrive after any time. The holder may try to regain any node at any time and
 * any number of times, and the other nodes may give any answer to that.
 *
 * @param dropped the rules that are not followed
 */
record ExclusionModel(Set<ExclusionModel.Rule> dropped) implements FactSearch.Model<ExclusionModel.Fact> {

    enum Rule {
        /** The holder releases a node that it could not regain only if the lock was free there. */
        RELEASES_ONLY_A_NODE_THAT_WAS_FREE,
        /** After such a release no node counts for the lease any more. */
        RELEASE_ENDS_THE_LEASE,
        /** A regained node does not count while it may still be released. */
        REGAINED_NODE_WAITS,
        /** A node that has lost its data does not vote until the leases have ended that it has confirmed. */
        QUARANTINE
    }

    enum Fact {
        HAS_THE_LOCK,
        /** The lock lasts as long as the present validity. */
        LASTS,
        /** The node does not vote before the present validity ends. */
        QUARANTINED,
        /** The same two for the validity that the renewal under way would give. */
        WILL_LAST,
        WILL_BE_QUARANTINED,
        RENEWAL_ANSWERED,
        RENEWAL_COUNTED,
        NOT_COUNTING,
        JOINED,
        WAS_FREE,
        RELEASE_SENT,
        ENDED
    }

    static final String RENEWED = "the holder counts the answer, and the lease is renewed";
    static final String RELEASED = "the release arrives";

    @Override
    public Facts<Fact> initialState() {
        return new Facts<Fact>(0)
                .everywhere(Fact.HAS_THE_LOCK)
                .with(Fact.LASTS, 0)
                .with(Fact.LASTS, 1);
    }

    @Override
    public boolean isViolation(Facts<Fact> state) {
        int votes = 0;
        for (int node = 0; node < Facts.NODES; node++) {
            boolean counts = !state.has(Fact.QUARANTINED, node) || !follows(Rule.QUARANTINE);
            votes += counts
                            && effect(state, node, Owner.COMPETITOR, Request.JOIN)
                                    .isAccepted()
                    ? 1
                    : 0;
        }
        return votes >= Facts.MAJORITY;
    }

    @Override
    public void eventsAt(int node, Facts<Fact> state, BiConsumer<String, Facts<Fact>> events) {
        Facts<Fact> free = state.without(Fact.HAS_THE_LOCK, node);
        if (!state.has(Fact.LASTS, node) && !state.has(Fact.WILL_LAST, node)) {
            events.accept("the lock expires", free);
        }
        events.accept(
                "it restarts without data",
                free.moved(Fact.LASTS, Fact.QUARANTINED, node).moved(Fact.WILL_LAST, Fact.WILL_BE_QUARANTINED, node));
        if (state.has(Fact.RELEASE_SENT, node)
                && effect(state, node, Owner.HOLDER, Request.RELEASE).owner() == Owner.NONE) {
            events.accept(
                    RELEASED,
                    free.without(Fact.RELEASE_SENT, node)
                            .without(Fact.LASTS, node)
                            .without(Fact.WILL_LAST, node));
        }
        renew(node, state, events);
        regain(node, state, events);
    }

    /** Any other answer than HELD is as good as none. A renewal that fails is the same as one whose answers are not counted. */
    private static void renew(int node, Facts<Fact> state, BiConsumer<String, Facts<Fact>> events) {
        if (state.has(Fact.RENEWAL_ANSWERED, node) && !state.has(Fact.NOT_COUNTING, node)) {
            Facts<Fact> counted = state.moved(Fact.RENEWAL_ANSWERED, Fact.RENEWAL_COUNTED, node);
            if (counted.count(Fact.RENEWAL_COUNTED) < Facts.MAJORITY) {
                events.accept("the holder counts the answer", counted);
            } else {
                events.accept(RENEWED, renewed(counted));
            }
        }
        if (state.has(Fact.RENEWAL_ANSWERED, node) || state.has(Fact.RENEWAL_COUNTED, node)) {
            events.accept("the renewal fails", withoutRenewal(state, node));
        } else if (effect(state, node, Owner.HOLDER, Request.RENEW).isAccepted()) {
            events.accept(
                    "a renewal arrives", state.with(Fact.RENEWAL_ANSWERED, node).with(Fact.WILL_LAST, node));
        }
    }

    private static Facts<Fact> renewed(Facts<Fact> state) {
        Facts<Fact> next = state.nowhere(Fact.LASTS).nowhere(Fact.QUARANTINED);
        for (int node = 0; node < Facts.NODES; node++) {
            if (state.has(Fact.RENEWAL_COUNTED, node)) {
                next = next.moved(Fact.WILL_LAST, Fact.LASTS, node)
                        .moved(Fact.WILL_BE_QUARANTINED, Fact.QUARANTINED, node);
            }
            next = withoutRenewal(next, node);
        }
        return next;
    }

    private static Facts<Fact> withoutRenewal(Facts<Fact> state, int node) {
        return state.without(Fact.RENEWAL_ANSWERED, node)
                .without(Fact.RENEWAL_COUNTED, node)
                .without(Fact.WILL_LAST, node)
                .without(Fact.WILL_BE_QUARANTINED, node);
    }

    private void regain(int node, Facts<Fact> state, BiConsumer<String, Facts<Fact>> events) {
        Effect join = effect(state, node, Owner.HOLDER, Request.JOIN);
        Facts<Fact> taken = join.owner() == Owner.HOLDER ? state.with(Fact.HAS_THE_LOCK, node) : state;
        events.accept("a join arrives after its timeout", taken);
        if (!state.has(Fact.JOINED, node)) {
            Facts<Fact> joined = (join.wasFree() ? taken.with(Fact.WAS_FREE, node) : taken).with(Fact.JOINED, node);
            events.accept(
                    "the holder joins",
                    follows(Rule.REGAINED_NODE_WAITS) ? joined.with(Fact.NOT_COUNTING, node) : joined);
            return;
        }
        Facts<Fact> over = state.without(Fact.JOINED, node).without(Fact.WAS_FREE, node);
        events.accept("the others do not answer", over);
        if (!state.has(Fact.ENDED, node)) {
            events.accept("the others confirm the lease", over.without(Fact.NOT_COUNTING, node));
        }
        if (state.has(Fact.WAS_FREE, node) || !follows(Rule.RELEASES_ONLY_A_NODE_THAT_WAS_FREE)) {
            Facts<Fact> sent = over.with(Fact.RELEASE_SENT, node);
            events.accept(
                    "the others do not confirm the lease, and the holder sends a release",
                    follows(Rule.RELEASE_ENDS_THE_LEASE)
                            ? sent.everywhere(Fact.ENDED).everywhere(Fact.NOT_COUNTING)
                            : sent);
        }
    }

    private static Effect effect(Facts<Fact> state, int node, Owner sender, Request request) {
        return LockTable.effect(state.has(Fact.HAS_THE_LOCK, node) ? Owner.HOLDER : Owner.NONE, sender, request);
    }

    private boolean follows(Rule rule) {
        return !dropped.contains(rule);
    }
}
