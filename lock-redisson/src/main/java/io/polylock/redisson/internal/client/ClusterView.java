// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What one node says about its cluster.
 *
 * @param nodes its answer to {@code CLUSTER NODES}. A line has the name, the address, the flags, five further fields and the slots
 */
public record ClusterView(String nodes) {

    private record Node(String name, List<String> flags) {}

    /** Returns whether this node is a master with slots. Only such a node has a vote. */
    public boolean isOfMaster() {
        return voter().isPresent();
    }

    public int majority() {
        return (int) masters().count() / 2 + 1;
    }

    /** Returns whether a majority takes this node for a master that works. The views may include its own. */
    public boolean isBackedBy(List<ClusterView> views) {
        return voter().filter(name -> views.stream()
                                .filter(view -> view.reaches(name))
                                .flatMap(view -> view.voter().stream())
                                .distinct()
                                .count()
                        >= majority())
                .isPresent();
    }

    private Optional<String> voter() {
        return masters()
                .filter(node -> node.flags.contains("myself"))
                .map(Node::name)
                .findFirst();
    }

    private boolean reaches(String name) {
        return masters()
                .anyMatch(node ->
                        node.name.equals(name) && node.flags.stream().noneMatch(flag -> flag.startsWith("fail")));
    }

    /** The slots that a node only imports are in brackets, after its own. */
    private Stream<Node> masters() {
        return nodes.lines()
                .map(line -> line.strip().split(" ", 9))
                .filter(fields -> fields.length == 9 && !fields[8].startsWith("["))
                .map(fields -> new Node(fields[0], List.of(fields[2].split(","))))
                .filter(node -> node.flags.contains("master"));
    }
}
