// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import io.polylock.redis.internal.connection.DirectConnectionPool;
import io.polylock.redissupport.internal.master.Arbiter;
import io.polylock.redissupport.internal.master.Majority;
import io.polylock.redissupport.internal.master.Master;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;

/**
 * Asks the masters of a cluster, which elect a replica, whether they still take a node for a master. It has connections of its own, because
 * requests keep theirs while they wait for the answer. Thread-safe.
 */
public final class ClusterArbiter implements Arbiter {

    private final BackendThreads threads;
    private final ClusterTopology topology;
    private final Host node;
    private final Function<Host, DirectConnectionPool> poolFactory;
    private final Map<Host, DirectConnectionPool> pools = new ConcurrentHashMap<>();
    private volatile boolean closed;

    public ClusterArbiter(
            BackendThreads threads,
            ClusterTopology topology,
            Host node,
            Function<Host, DirectConnectionPool> poolFactory) {
        this.threads = threads;
        this.topology = topology;
        this.node = node;
        this.poolFactory = poolFactory;
    }

    /** The node has its own vote, because it has just run a script as a master. */
    @Override
    public boolean confirms(Master master, Deadline deadline) {
        Set<Host> others = new HashSet<>(topology.knownSlots().masters().keySet());
        others.remove(node);
        pools.forEach((address, pool) -> {
            if (!others.contains(address) && pools.remove(address, pool)) {
                pool.close();
            }
        });
        List<CompletableFuture<Boolean>> questions = others.stream()
                .map(other -> CompletableFuture.supplyAsync(() -> lists(other, deadline), threads.pool("arbiter")))
                .toList();
        int needed = (others.size() + 1) / 2;
        List<Boolean> answers = Majority.answers(threads, questions, needed, Majority.deadlineFor(master, deadline));
        return Collections.frequency(answers, true) >= needed
                || (!master.replicas().areCounted() && !answers.contains(false));
    }

    private boolean lists(Host other, Deadline deadline) {
        DirectConnectionPool pool = pools.computeIfAbsent(other, poolFactory);
        if (closed) {
            pool.close();
        }
        SlotMap slots = SlotMap.parse(
                        pool.ask(new CommandArguments(Command.CLUSTER).addObjects("SLOTS"), deadline), other)
                .orElse(SlotMap.EMPTY);
        return slots.masters().containsKey(node);
    }

    @Override
    public void close() {
        closed = true;
        pools.values().forEach(DirectConnectionPool::close);
    }
}
