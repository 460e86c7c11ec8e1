// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.SafeLog;
import io.polylock.redis.internal.execution.NodeExecutor;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;

/**
 * Tells removed and moved nodes from failed ones. CLUSTER SLOTS leaves out all three, but a failed replica can still be promoted.
 * Thread-safe.
 */
final class Membership {

    private final ClusterTopology topology;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    Membership(ClusterTopology topology) {
        this.topology = topology;
    }

    /**
     * The known addresses whose nodes have moved or left the cluster. One node may be cut off or may have forgotten a node by mistake,
     * so all masters that both maps name must agree. A master that still serves its slots has not left.
     *
     * @param read the slots that the sender has reported
     * @throws LockBackendException if one of these masters does not answer
     */
    Set<Host> departed(Host sender, SlotMap read, Deadline deadline) {
        SlotMap known = topology.knownSlots();
        Set<Host> masters = known.masters().keySet();
        Map<Host, String> leftOut = known.leftOutOf(read);
        if (known.replicas().contains(sender) || !known.sharesANodeWith(read)) {
            leftOut.keySet().retainAll(masters);
        }
        leftOut.keySet()
                .removeIf(
                        node -> topology.isSuspected(node) && !known.replicas().contains(node));
        removeMembers(leftOut, sender, () -> read, deadline);
        for (Host master : read.masters().keySet()) {
            if (masters.contains(master) && !master.equals(sender)) {
                removeMembers(leftOut, master, () -> topology.read(master, deadline), deadline);
            }
        }
        leftOut.keySet().removeIf(node -> masters.contains(node) && servesSlots(node, known, deadline));
        return leftOut.keySet();
    }

    /** Removes the addresses that a node announces, and those whose nodes it calls failed. */
    private void removeMembers(Map<Host, String> addresses, Host asked, Supplier<SlotMap> slots, Deadline deadline) {
        if (!addresses.isEmpty()) {
            SlotMap announced = slots.get();
            Predicate<String> isMember = accordingTo(topology.node(asked), deadline);
            addresses.keySet().removeAll(announced.nodes());
            addresses.values().removeIf(id -> isMember.test(id) && !announced.hasId(id));
        }
    }

    private boolean servesSlots(Host master, SlotMap known, Deadline deadline) {
        try {
            SlotMap read = topology.read(master, deadline);
            return read.masters().containsKey(master) && known.sharesANodeWith(read);
        } catch (LockBackendException e) {
            return false;
        }
    }

    /** Returns the test whether the cluster knows an id with an address. If the node does not say, every id passes. */
    private Predicate<String> accordingTo(NodeExecutor node, Deadline deadline) {
        try {
            if (node.query(new CommandArguments(Command.CLUSTER).addObjects("NODES"), deadline)
                    instanceof byte[] nodes) {
                List<String> lines = new String(nodes, UTF_8).lines().toList();
                return id -> lines.stream().anyMatch(line -> line.startsWith(id) && !line.contains("noaddr"));
            }
        } catch (LockBackendException e) {
            if (e.outcome() == Outcome.REFUSED && !hasWarned.getAndSet(true)) {
                SafeLog.log(
                        Level.WARNING,
                        node.serverName()
                                + " refuses CLUSTER NODES, so the address of a removed replica may go on getting the password;"
                                + " add the ACL rule +cluster|nodes");
            }
        }
        return id -> true;
    }
}
