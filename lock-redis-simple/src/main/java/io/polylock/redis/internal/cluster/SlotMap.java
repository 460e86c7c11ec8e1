// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.redissupport.internal.Slots;
import io.polylock.spi.BackendUrl.Host;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.exceptions.JedisRedirectionException;

/** The master of each slot of a cluster, as one of its nodes reported it. Immutable. */
final class SlotMap {

    /** Has no slots. */
    static final SlotMap EMPTY = new SlotMap(new Host[Slots.COUNT], Set.of(), Map.of());

    private final @Nullable Host[] mastersBySlot;
    private final Set<Host> replicas;
    private final Map<Host, String> ids;

    private SlotMap(@Nullable Host[] mastersBySlot, Set<Host> replicas, Map<Host, String> ids) {
        this.ids = ids;
        this.mastersBySlot = mastersBySlot;
        this.replicas = Collections.unmodifiableSet(replicas);
    }

    /**
     * Parses the reply to CLUSTER SLOTS: for each range its first slot, its last slot and its nodes, the master first.
     *
     * @param sender the node that replied; it may leave out its own name
     * @return empty if the reply has another form
     */
    static Optional<SlotMap> parse(Object reply, Host sender) {
        if (!(reply instanceof List<?> ranges)) {
            return Optional.empty();
        }
        Host[] masters = new Host[Slots.COUNT];
        Set<Host> replicas = new LinkedHashSet<>();
        Map<Host, String> ids = new HashMap<>();
        for (Object each : ranges) {
            if (!(each instanceof List<?> range
                    && range.size() >= 3
                    && range.get(0) instanceof Long first
                    && range.get(1) instanceof Long last
                    && 0 <= first
                    && first <= last
                    && last < Slots.COUNT)) {
                return Optional.empty();
            }
            Map<Host, String> described = nodes(range.subList(2, range.size()), sender);
            List<Host> nodes = List.copyOf(described.keySet());
            ids.putAll(described);
            if (nodes.isEmpty()) {
                return Optional.empty();
            }
            Arrays.fill(masters, first.intValue(), last.intValue() + 1, nodes.getFirst());
            replicas.addAll(nodes.subList(1, nodes.size()));
        }
        return Optional.of(new SlotMap(masters, replicas, ids));
    }

    /** The addresses of nodes with their ids. */
    private static Map<Host, String> nodes(List<?> described, Host sender) {
        Map<Host, String> nodes = new LinkedHashMap<>();
        for (Object each : described) {
            if (!(each instanceof List<?> node && node.size() >= 2 && node.get(1) instanceof Long port)) {
                return Map.of();
            }
            nodes.put(host(text(node, 0), port.intValue(), sender), text(node, 2));
        }
        return Collections.unmodifiableMap(nodes);
    }

    private static String text(List<?> node, int position) {
        return position < node.size() && node.get(position) instanceof byte[] text ? new String(text, UTF_8) : "";
    }

    /** The address of a node in a reply. An empty name or a question mark stands for the name of the sender. */
    private static Host host(String name, int port, Host sender) {
        return new Host(name.isEmpty() || name.equals("?") ? sender.name() : name, OptionalInt.of(port));
    }

    /** The node that a redirection names. */
    static Host target(JedisRedirectionException redirection, Host sender) {
        HostAndPort target = redirection.getTargetNode();
        return host(target.getHost(), target.getPort(), sender);
    }

    Optional<Host> master(int slot) {
        return Optional.ofNullable(mastersBySlot[slot]);
    }

    /** The address of the master of a key, or an empty text if it is unknown. */
    String serverOf(String key) {
        return master(Slots.of(key)).map(Host::toString).orElse("");
    }

    /** The same map with another master for one slot. */
    SlotMap with(int slot, Host master) {
        Host[] changed = mastersBySlot.clone();
        changed[slot] = master;
        return new SlotMap(changed, replicas, ids);
    }

    /** The masters and the replicas. */
    Set<Host> nodes() {
        Set<Host> nodes = new LinkedHashSet<>(masters().keySet());
        nodes.addAll(replicas);
        return nodes;
    }

    /** Returns whether this map has nodes, and another one has none of their ids and none of the addresses of its masters. */
    boolean isOfAnotherClusterThan(SlotMap other) {
        return !ids.isEmpty()
                && Collections.disjoint(ids.values(), other.ids.values())
                && Collections.disjoint(masters().keySet(), other.masters().keySet());
    }

    /** The masters with their first slots, in the order of these. */
    Map<Host, Integer> masters() {
        Map<Host, Integer> masters = new LinkedHashMap<>();
        for (int slot = 0; slot < mastersBySlot.length; slot++) {
            Host master = mastersBySlot[slot];
            if (master != null) {
                masters.putIfAbsent(master, slot);
            }
        }
        return masters;
    }

    /** The first slot without a master. */
    OptionalInt firstWithoutMaster() {
        int slot = Arrays.asList(mastersBySlot).indexOf(null);
        return slot < 0 ? OptionalInt.empty() : OptionalInt.of(slot);
    }
}
