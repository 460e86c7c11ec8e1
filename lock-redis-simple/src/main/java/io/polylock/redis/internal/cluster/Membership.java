// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.redis.internal.execution.NodeExecutor;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;

/**
 * Finds the nodes that have left the cluster or their address, so that another program there does not get the password. CLUSTER SLOTS also
 * leaves out a failed replica, which can still be promoted. So a node has left only if it fails, and the masters have forgotten it. It stays
 * in the slots, and is back as soon as any node lists its address. Thread-safe.
 */
final class Membership {

    /** The time for which a node must fail before each check. A replica that is replaced at its address sooner is still polled. */
    private static final Duration GRACE = Duration.ofSeconds(20);

    /** The time after CLUSTER FORGET for which nodes ignore what others tell them about the forgotten one. */
    private static final Duration BAN = Duration.ofSeconds(60);

    private static final Duration TIME_LIMIT = Duration.ofSeconds(2);

    private final BackendThreads threads;
    private final ClusterTopology topology;
    private final Map<Host, Deadline> nextChecks = new ConcurrentHashMap<>();
    private final Set<Host> departed = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private volatile Deadline endOfBan;

    private enum Answer {
        MEMBER,
        FORGOTTEN,
        NONE
    }

    Membership(BackendThreads threads, ClusterTopology topology) {
        this.threads = threads;
        this.topology = topology;
        this.endOfBan = threads.deadlineIn(Duration.ZERO);
    }

    /** Returns whether a node has departed within the last minute. If it joins again in that time, only one node may list it. */
    boolean isBanActive() {
        return !departed.isEmpty() && !threads.remaining(endOfBan).isZero();
    }

    List<Host> withoutDeparted(Set<Host> nodes) {
        return nodes.stream().filter(node -> !departed.contains(node)).toList();
    }

    void answered(Host node, SlotMap read) {
        nextChecks.remove(node);
        if (!departed.isEmpty()) {
            departed.removeAll(read.nodes());
            departed.retainAll(topology.knownSlots().nodes());
        }
    }

    /** Never blocks, because the next query to a replica must not wait for a silent master. */
    void failed(Host node) {
        nextChecks.keySet().retainAll(topology.knownSlots().nodes());
        Deadline check = nextChecks.computeIfAbsent(node, _ -> threads.deadlineIn(GRACE));
        if (threads.remaining(check).isZero()) {
            Deadline next = threads.deadlineIn(GRACE);
            nextChecks.put(node, next);
            threads.tryExecute("replica", () -> {
                if (isForgotten(node) && nextChecks.remove(node, next)) { // unless it has answered meanwhile
                    endOfBan = threads.deadlineIn(BAN);
                    departed.add(node);
                    topology.suspect(node);
                }
            });
        }
    }

    /** One master may be cut off, or may have forgotten the node by mistake, so all that answer must agree. */
    private boolean isForgotten(Host node) {
        boolean isForgotten = false;
        for (Host master : withoutDeparted(topology.knownSlots().masters().keySet())) {
            Answer answer = master.equals(node) ? Answer.NONE : ask(master, node);
            if (answer == Answer.MEMBER) {
                return false;
            }
            isForgotten |= answer == Answer.FORGOTTEN;
        }
        return isForgotten;
    }

    private Answer ask(Host master, Host node) {
        try {
            Deadline deadline = threads.deadlineIn(TIME_LIMIT);
            SlotMap known = topology.knownSlots();
            SlotMap read = topology.read(master, deadline);
            Optional<String> id = known.idOf(node);
            if (id.isEmpty() || !known.sharesANodeWith(read)) {
                return Answer.NONE;
            }
            if (read.nodes().contains(node)) {
                return Answer.MEMBER;
            }
            boolean hasMoved = read.hasId(id.get());
            return hasMoved || !accordingTo(topology.node(master), deadline).test(id.get())
                    ? Answer.FORGOTTEN
                    : Answer.MEMBER;
        } catch (LockBackendException _) {
            return Answer.NONE;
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
                                + " refuses CLUSTER NODES, so the address of a removed node may go on getting the password;"
                                + " add the ACL rule +cluster|nodes");
            }
        }
        return _ -> true;
    }
}
