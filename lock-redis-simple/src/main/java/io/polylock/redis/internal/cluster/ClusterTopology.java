// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.redis.internal.connection.MasterQueries;
import io.polylock.redis.internal.execution.NodeExecutor;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.redissupport.internal.RequestLocks;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;

/**
 * The nodes of a cluster, each with its own connections, and the slots of each master. The slots are read from any node,
 * corrected by redirections, and read again after a master did not answer.  Thread-safe.
 */
public final class ClusterTopology implements AutoCloseable {

    /** The least time between two reads of the slots. */
    private static final long PAUSE_NANOS = Duration.ofMillis(100).toNanos();

    private final BackendThreads threads;
    private final List<Host> seeds;
    private final BiFunction<Host, ClusterTopology, NodeExecutor> executorFactory;
    private final Map<Host, NodeExecutor> executors = new ConcurrentHashMap<>();

    /** The nodes that did not answer since the slots were read. */
    private final Set<Host> suspected = ConcurrentHashMap.newKeySet();

    private final ReentrantLock readLock = new ReentrantLock(true);

    private final AtomicReference<SlotMap> slots = new AtomicReference<>(SlotMap.EMPTY);

    @GuardedBy("readLock")
    private long lastReadNanos;

    private volatile Runnable listener = () -> {};
    private volatile boolean closed;

    /**
     * Creates the topology without connecting.
     *
     * @param seeds some nodes of the cluster
     * @param executorFactory creates the connections to a node
     */
    public ClusterTopology(
            BackendThreads threads, List<Host> seeds, BiFunction<Host, ClusterTopology, NodeExecutor> executorFactory) {
        this.threads = threads;
        this.seeds = List.copyOf(seeds);
        this.executorFactory = executorFactory;
    }

    /** Sets the listener for changes of the slots. It must return quickly. */
    void setListener(Runnable newListener) {
        listener = newListener;
    }

    /** The last known master of a slot. Sends no request. */
    Optional<Host> knownMaster(int slot) {
        return knownSlots().master(slot);
    }

    /** The master of a slot, or empty if it is unknown or did not answer. Sends no request. */
    Optional<Host> trustedMaster(int slot) {
        return knownMaster(slot).filter(known -> !suspected.contains(known));
    }

    /**
     * The master of a slot. Reads the slots if it is unknown or did not answer.
     *
     * @throws LockBackendException if it is unknown and no node answered
     */
    Host master(int slot, Deadline deadline) {
        return trustedMaster(slot).orElseGet(() -> {
            refresh(knownMaster(slot), deadline);
            return knownMaster(slot).orElseThrow(() -> withoutMaster(slot));
        });
    }

    /**
     * All masters with their first slots, in the order of these.
     *
     * @throws LockBackendException if a slot has no master
     */
    Map<Host, Integer> masters(Deadline deadline) {
        Set<Host> before = knownSlots().masters().keySet();
        if (knownSlots().firstWithoutMaster().isPresent() || before.stream().anyMatch(suspected::contains)) {
            refresh(before.stream().findFirst(), deadline);
        }
        SlotMap known = knownSlots();
        if (known.firstWithoutMaster().isPresent()) {
            throw withoutMaster(known.firstWithoutMaster().getAsInt());
        }
        return known.masters();
    }

    NodeExecutor node(Host address) {
        NodeExecutor executor = executors.computeIfAbsent(address, node -> executorFactory.apply(node, this));
        if (closed) {
            executor.close();
        }
        return executor;
    }

    SlotMap knownSlots() {
        return Objects.requireNonNull(slots.get());
    }

    /** Records a redirection: a node said that another one has a slot. Never blocks. */
    void moved(int slot, Host master) {
        slots.updateAndGet(known -> known.with(slot, master));
        suspected.remove(master);
        listener.run();
    }

    /** Records that a node did not answer or cannot serve. Before the next request to it, other nodes are asked for its slots. */
    void suspect(Host node) {
        suspected.add(node);
    }

    String serverName() {
        return "the Redis Cluster of " + seeds;
    }

    @Override
    public void close() {
        closed = true;

        executors.values().forEach(NodeExecutor::close);
    }

    /** Reads the slots, unless another thread has just done so. Keeps the known ones if no node answers. */
    private void refresh(Optional<Host> known, Deadline deadline) {
        long start = threads.clock().nanoTime();
        RequestLocks.lock(readLock, threads.remaining(deadline), serverName());
        try {
            boolean isRecent = knownSlots() != SlotMap.EMPTY && lastReadNanos - start + PAUSE_NANOS > 0;
            if (!isRecent) {
                read(deadline);
            }
        } catch (LockBackendException e) {
            if (known.isEmpty()) {
                throw e;
            }
        } finally {
            readLock.unlock();
        }
    }

    /**
     * Follows another cluster only if most hosts of the URL report one. The address of a single removed node may have been reused,
     * and other clients would keep their locks on the known cluster.
     */
    @GuardedBy("readLock")
    private void read(Deadline deadline) {
        List<Host> candidates = candidates();
        int foreignSeeds = 0;
        Optional<LockBackendException> failure = Optional.empty();
        for (int i = 0; i < candidates.size() && !threads.remaining(deadline).isZero(); i++) {
            // a node that does not answer must leave time for the other ones, and for the request
            Deadline share = MasterQueries.share(threads, deadline, candidates.size() - i + 1);
            Host node = candidates.get(i);
            try {
                SlotMap read = read(node, share);
                if (knownSlots().isOfAnotherClusterThan(read)) {
                    foreignSeeds += seeds.contains(node) ? 1 : 0;
                    if (foreignSeeds <= seeds.size() / 2) {
                        throw new LockBackendException(
                                Outcome.NOT_APPLIED, node(node).serverName() + " belongs to another cluster");
                    }
                    SafeLog.log(
                            Level.WARNING,
                            "the hosts of " + serverName()
                                    + " belong to another cluster now, which lacks the earlier locks");
                }
                replace(read);
                return;
            } catch (LockBackendException e) {
                suspected.add(node);
                // refused only if all nodes refused, because otherwise another attempt may succeed
                failure = failure.filter(before -> before.outcome() == Outcome.NOT_APPLIED)
                        .or(() -> Optional.of(e));
            }
        }
        throw failure.orElseGet(() -> RequestFailures.noTimeLeft(serverName()));
    }

    /** Asks a node for the slots, and keeps the known ones. */
    private SlotMap read(Host node, Deadline deadline) {
        Object reply;
        try {
            reply = node(node).query(new CommandArguments(Command.CLUSTER).addObjects("SLOTS"), deadline);
        } catch (LockBackendException e) {
            // the query changes nothing, so that an unknown outcome means that the lock request was not applied
            throw e.outcome() != Outcome.UNKNOWN
                    ? e
                    : new LockBackendException(Outcome.NOT_APPLIED, String.valueOf(e.getMessage()), e);
        }
        return SlotMap.parse(reply, node)
                .filter(read -> !read.masters().isEmpty())
                .orElseThrow(() -> new LockBackendException(
                        Outcome.NOT_APPLIED, node(node).serverName() + " does not know the slots of its cluster"));
    }

    @GuardedBy("readLock")
    private void replace(SlotMap read) {
        slots.set(read);
        lastReadNanos = threads.clock().nanoTime();
        suspected.clear();

        Set<Host> members = read.nodes();
        executors.forEach((address, executor) -> {
            if (!members.contains(address) && executors.remove(address, executor)) {
                executor.close();
            }
        });
        listener.run();
    }

    /** The nodes to ask, suspected ones last. In random order, because a node that was cut off may be wrong for long. */
    private List<Host> candidates() {
        List<Host> known = new ArrayList<>(knownSlots().nodes());
        Collections.shuffle(known, threads.clock().random());
        Set<Host> failing = Set.copyOf(suspected);
        return Stream.concat(known.stream(), seeds.stream())
                .distinct()
                .sorted(Comparator.comparing(failing::contains))
                .toList();
    }

    private LockBackendException withoutMaster(int slot) {
        return new LockBackendException(Outcome.NOT_APPLIED, "no node of " + serverName() + " has slot " + slot);
    }
}
