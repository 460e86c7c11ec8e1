// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.search;

import io.polylock.memory.StoreSnapshot;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * Sends requests to real nodes and caches the results. A result depends only on the contents of the node, its clock and the
 * request, so each combination is sent once.
 */
final class NodeCache {

    private static final LockName NAME = new LockName("searched");
    /** The age of the nodes at the start of the search, after which their votes count. */
    private static final long INITIAL_AGE = Duration.ofMinutes(10).toNanos() / 1_000;

    /** The time of an exact clock at the start of the search, in microseconds since 1970. */
    static final long BEGINNING = SearchClock.START + INITIAL_AGE;

    /**
     * The state of a node.
     *
     * @param image the contents of its store
     * @param restarts how often it has restarted without data
     */
    record State(StoreSnapshot image, int restarts) {}

    /**
     * The result of an event at a node.
     *
     * @param number the number of this result
     * @param state the number of the node's next state
     * @param answer the answer to the client; empty if the event is no request
     */
    record Effect(int number, int state, Optional<Vote> answer) {}

    private record NodeInput(int node, int state, long micros, NodeEvent event) {}

    private final Scenario scenario;
    private final SearchClock clock = new SearchClock();
    private final List<SearchedNode> nodes = new ArrayList<>();
    private final ValueNumbers<State> states = new ValueNumbers<>();
    private final List<LockRequest> requests = new ArrayList<>();
    private final Map<NodeInput, Effect> known = new HashMap<>();
    private final LockRequest otherLock;
    private final int[] start;

    NodeCache(Scenario scenario) {
        this.scenario = scenario;
        this.otherLock = request(new LockName("other"), scenario.attempts());
        this.start = new int[scenario.clocks().size()];
        for (int attempt = 0; attempt < scenario.attempts(); attempt++) {
            requests.add(request(NAME, attempt));
        }
        for (int node = 0; node < start.length; node++) {
            SearchedNode searched = new SearchedNode(clock, scenario.clocks().get(node), scenario.dropped(), NAME);
            searched.restart(otherLock);
            nodes.add(searched);
            start[node] = states.number(
                    new State(StoreSnapshot.of(searched.store()).withIncarnation(incarnation(node, 0)), 0));
        }
    }

    int[] start() {
        return start.clone();
    }

    /** The time of a node's clock, in microseconds since 1970. */
    long clockOf(int node, long micros) {
        return BEGINNING + micros + scenario.clocks().get(node).toNanos() / 1_000;
    }

    OptionalLong counter(int state) {
        return states.value(state).image.counter(NAME);
    }

    /** The number of the attempt that holds the lock. */
    OptionalInt owner(int state) {
        Optional<OwnerToken> owner = states.value(state).image.owner(NAME);
        return IntStream.range(0, scenario.attempts())
                .filter(attempt ->
                        owner.equals(Optional.of(requests.get(attempt).owner())))
                .findFirst();
    }

    /** The number of requests to real nodes. */
    int requests() {
        return known.size();
    }

    Effect apply(int node, int state, long micros, NodeEvent event) {
        NodeInput input = new NodeInput(node, state, micros, event);
        Effect effect = known.get(input);
        if (effect == null) {
            effect = ask(input);
            known.put(input, effect);
        }
        return effect;
    }

    private Effect ask(NodeInput input) {
        SearchedNode searchedNode = nodes.get(input.node);
        State before = states.value(input.state);
        clock.set(INITIAL_AGE + input.micros);
        before.image.restore(searchedNode.store());
        Optional<Vote> answer = run(searchedNode, input.event);
        int restarts = before.restarts + (input.event == NodeEvent.Fault.RESTARTS_EMPTY ? 1 : 0);
        String incarnation = incarnation(input.node, restarts);
        StoreSnapshot after = StoreSnapshot.of(searchedNode.store()).withIncarnation(incarnation);
        return new Effect(
                known.size(),
                states.number(new State(after, restarts)),
                answer.map(vote -> normalised(vote, incarnation)));
    }

    private Optional<Vote> run(SearchedNode searchedNode, NodeEvent event) {
        if (event instanceof NodeEvent.Join join) {
            return Optional.of(searchedNode.join(requests.get(join.attempt()), giver(join.attempt())));
        }
        if (event instanceof NodeEvent.Confirm confirm) {
            return Optional.of(searchedNode.confirm(
                    requests.get(confirm.attempt()),
                    confirm.token(),
                    confirm.incarnation(),
                    scenario.decision().maxSkew()));
        }
        switch (event) {
            case NodeEvent.Release release -> searchedNode.release(requests.get(release.attempt()));
            case NodeEvent.Fault.LOSES_LOCK -> searchedNode.store().evict(NAME.value());
            case NodeEvent.Fault.LOSES_COUNTER -> searchedNode.store().dropCounter(NAME.value());
            default -> searchedNode.restart(otherLock);
        }
        return Optional.empty();
    }

    private Optional<OwnerToken> giver(int attempt) {
        return attempt == 1 && scenario.secondAttempt() == Scenario.Invocation.HAND_OVER
                ? Optional.of(requests.get(0).owner())
                : Optional.empty();
    }

    /** Replaces random ids and remaining times, which would make equal histories different. */
    private static Vote normalised(Vote vote, String incarnation) {
        if (vote instanceof Vote.Joined joined) {
            return new Vote.Joined(joined.token(), incarnation, joined.age(), joined.clockMicros(), joined.before());
        }
        return vote instanceof Acquisition.Contended ? new Acquisition.Contended(Optional.empty()) : vote;
    }

    private static String incarnation(int node, int restarts) {
        return "node " + node + ", life " + restarts;
    }

    private static LockRequest request(LockName name, int attempt) {
        OwnerToken owner = OwnerToken.of(String.format(Locale.ROOT, "%032x", attempt + 1));
        return new LockRequest(name, owner, "", Duration.ofSeconds(60), Duration.ofSeconds(1));
    }
}
