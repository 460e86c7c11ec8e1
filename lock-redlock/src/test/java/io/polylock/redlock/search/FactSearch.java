// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.search;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Searches all states of a model, breadth-first, so that the first violation has a shortest list of events. */
final class FactSearch<F extends Enum<F>> {

    /** A protocol whose three nodes are alike. */
    interface Model<F extends Enum<F>> {

        Facts<F> initialState();

        /** Reports the events that concern one node. */
        void eventsAt(int node, Facts<F> state, BiConsumer<String, Facts<F>> events);

        boolean isViolation(Facts<F> state);
    }

    /**
     * The result of a search.
     *
     * @param states the number of different states
     * @param events the kinds of events that have happened
     * @param violation the events that lead to a violation; if there is none, all states were searched
     */
    record Report(int states, Set<String> events, Optional<List<String>> violation) {}

    private record Step<F extends Enum<F>>(
            Facts<F> state,
            int node,
            String event,
            @Nullable Step<F> before) {}

    /** An odd factor, which spreads the keys over the hash table and keeps them different. */
    private static final long SPREAD = 0x9E3779B97F4A7C15L;

    private final Model<F> model;
    private final Set<Long> seen = new HashSet<>();
    private final Set<String> events = new HashSet<>();
    private final Queue<Step<F>> waiting = new ArrayDeque<>();

    FactSearch(Model<F> model) {
        this.model = model;
    }

    Report run() {
        waiting.add(new Step<>(model.initialState(), 0, "", null));
        while (!waiting.isEmpty()) {
            Step<F> step = waiting.remove();
            if (model.isViolation(step.state)) {
                return new Report(seen.size(), events, Optional.of(schedule(step)));
            }
            for (int node = 0; node < Facts.NODES; node++) {
                follow(step, node);
            }
        }
        return new Report(seen.size(), events, Optional.empty());
    }

    private void follow(Step<F> step, int node) {
        model.eventsAt(node, step.state, (event, next) -> {
            events.add(event);
            if (next.bits() != step.state.bits() && seen.add(next.key() * SPREAD)) {
                waiting.add(new Step<>(next, node, event, step));
            }
        });
    }

    private List<String> schedule(Step<F> last) {
        List<String> schedule = new ArrayList<>();
        for (Step<F> step = last; step.before != null; step = step.before) {
            schedule.add(0, "node " + step.node + ": " + step.event);
        }
        return schedule;
    }
}
