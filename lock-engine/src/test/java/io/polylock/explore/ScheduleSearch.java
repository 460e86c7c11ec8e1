// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A depth-first search through the schedules of a scenario: the next schedule differs from the one before in the last choice that
 * still has an alternative. It can skip equivalent schedules with a sleep set (Godefroid, <i>Partial-Order Methods</i>, 1996). The
 * sleep set has the steps that were explored already and that are independent of all steps since then: taking one of them now
 * would only repeat an explored schedule in another order.
 */
final class ScheduleSearch implements Search {

    private static final int MAX_STEPS = 2_000;

    private final boolean skipsEquivalent;
    private final List<Node> nodes = new ArrayList<>();
    private final Map<String, Long> sleepSet = new HashMap<>();
    private int depth;
    private Node lastNode;

    /** A place in a schedule with more than one option. */
    private static final class Node {

        private final List<String> options;
        private final boolean[] asleep;
        private final long[] accesses;
        private int chosen;

        Node(List<String> options) {
            this.options = options;
            this.asleep = new boolean[options.size()];
            this.accesses = new long[options.size()];
        }

        boolean choose(int from) {
            for (int i = from; i < asleep.length; i++) {
                if (!asleep[i]) {
                    chosen = i;
                    return true;
                }
            }
            return false;
        }
    }

    private ScheduleSearch(boolean skipsEquivalent) {
        this.skipsEquivalent = skipsEquivalent;
    }

    /** A search through every order of the steps. */
    static ScheduleSearch exhaustive() {
        return new ScheduleSearch(false);
    }

    /** A search that runs one of several equivalent schedules. */
    static ScheduleSearch skippingEquivalent() {
        return new ScheduleSearch(true);
    }

    /** A search that begins with the schedule of these choices. */
    static ScheduleSearch replaying(List<Integer> choices) {
        ScheduleSearch search = new ScheduleSearch(false);
        choices.forEach(choice -> {
            Node node = new Node(List.of());
            node.chosen = choice;
            search.nodes.add(node);
        });
        return search;
    }

    @Override
    public int maxSteps() {
        return MAX_STEPS;
    }

    /** Prunes the schedule if every option is in the sleep set. */
    @Override
    public int choose(List<String> options) {
        if (options.size() == 1) {
            lastNode = null;
            return sleepSet.containsKey(options.getFirst()) ? PRUNED : 0;
        }
        Node node;
        if (depth < nodes.size()) {
            node = nodes.get(depth);
            if (!node.options.isEmpty() && !node.options.equals(options)) {
                throw new IllegalStateException(
                        "the scenario is not deterministic: " + options + " instead of " + node.options);
            }
        } else {
            node = new Node(List.copyOf(options));
            for (int i = 0; i < node.asleep.length; i++) {
                node.asleep[i] = sleepSet.containsKey(options.get(i));
            }
            if (!node.choose(0)) {
                return PRUNED;
            }
            nodes.add(node);
        }
        depth++;
        if (skipsEquivalent) {
            for (int i = 0; i < node.chosen; i++) {
                if (!sleepSet.containsKey(options.get(i))) {
                    sleepSet.put(options.get(i), node.accesses[i]);
                }
            }
        }
        lastNode = node;
        return node.chosen;
    }

    @Override
    public void stepDone(long accessed) {
        if (lastNode != null && !lastNode.options.isEmpty()) {
            lastNode.accesses[lastNode.chosen] = accessed;
        }
        sleepSet.values().removeIf(other -> !AccessSet.independent(accessed, other));
    }

    /** Prepares the next schedule; false if all schedules were explored. */
    boolean advance() {
        depth = 0;
        lastNode = null;
        sleepSet.clear();
        while (!nodes.isEmpty()) {
            Node last = nodes.getLast();
            if (last.choose(last.chosen + 1)) {
                return true;
            }
            nodes.remove(nodes.size() - 1);
        }
        return false;
    }

    /** The choices of the current schedule so far, for {@link #replaying}. */
    @Override
    public List<Integer> choices() {
        return nodes.subList(0, Math.min(depth, nodes.size())).stream()
                .map(node -> node.chosen)
                .toList();
    }
}
