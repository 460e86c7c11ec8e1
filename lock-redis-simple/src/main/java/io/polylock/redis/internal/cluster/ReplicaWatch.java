// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import io.polylock.LockBackendException;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Reads the slots from each replica every second, to find one that has become a master. Its former master sends no redirection if
 * it is cut off from the cluster, and goes on granting locks until the node timeout. One master is asked too, because it
 * knows which nodes have been added or removed. Thread-safe.
 */
final class ReplicaWatch {

    static final Duration PAUSE = Duration.ofSeconds(1);
    private static final Duration TIME_LIMIT = Duration.ofSeconds(2);

    private final BackendThreads threads;
    private final ClusterTopology topology;
    private final Membership membership;
    private final Set<Host> busyReplicas = ConcurrentHashMap.newKeySet();
    private final Set<Host> busyMasters = ConcurrentHashMap.newKeySet();

    ReplicaWatch(BackendThreads threads, ClusterTopology topology) {
        this.threads = threads;
        this.topology = topology;
        this.membership = new Membership(topology);
    }

    void askAll() {
        topology.knownSlots().replicas().forEach(replica -> onWorker(busyReplicas, replica, this::askReplica));
        onWorker(busyMasters, topology.anyTrustedNode(), this::askMaster);
    }

    private void onWorker(Set<Host> busy, Host node, Consumer<Host> query) {
        threads.pool("replica").execute(() -> {
            if (busy.add(node)) {
                try {
                    query.accept(node);
                } finally {
                    busy.remove(node);
                }
            }
        });
    }

    private void askReplica(Host replica) {
        try {
            topology.learnFrom(replica, threads.deadlineIn(TIME_LIMIT));
        } catch (LockBackendException e) {
            SafeLog.log(Level.DEBUG, "a replica of the cluster did not report its slots", e);
        }
    }

    /**
     * A master that does not answer is not suspected, because the next request would then read the slots from a node that may be
     * cut off. Another node tells whether the master has left.
     */
    private void askMaster(Host master) {
        if (!updateMembers(master)) {
            updateMembers(topology.anyNodeBut(master));
        }
    }

    /** Returns whether the node has answered for the known cluster. */
    private boolean updateMembers(Host node) {
        try {
            Deadline deadline = threads.deadlineIn(TIME_LIMIT);
            SlotMap read = topology.learnFrom(node, deadline);
            topology.remove(membership.departed(node, read, deadline));
            return topology.knownSlots().sharesANodeWith(read);
        } catch (LockBackendException e) {
            SafeLog.log(Level.DEBUG, "a node of the cluster did not report its slots", e);
            return false;
        }
    }
}
