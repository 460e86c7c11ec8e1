// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

/**
 * Reads the slots from each replica every second, to find one that has become a master. Its former master sends no redirection if
 * it is cut off from the cluster, and goes on granting locks until the node timeout. While there are fewer replicas than masters,
 * one master is asked too, because it may know a new replica. {@link Membership} says which nodes are no longer asked, and when all
 * masters are. Thread-safe.
 */
final class ReplicaWatch {

    static final Duration PAUSE = Duration.ofSeconds(1);
    private static final Duration TIME_LIMIT = Duration.ofSeconds(2);

    private final BackendThreads threads;
    private final ClusterTopology topology;
    private final Membership membership;
    private final Set<Host> unanswered = ConcurrentHashMap.newKeySet();

    ReplicaWatch(BackendThreads threads, ClusterTopology topology) {
        this.threads = threads;
        this.topology = topology;
        this.membership = new Membership(threads, topology);
    }

    void askAll() {
        SlotMap known = topology.knownSlots();
        List<Host> replicas = membership.withoutDeparted(known.replicas());
        replicas.forEach(replica -> askOnWorker(replica, topology::learnFrom));
        List<Host> masters =
                new ArrayList<>(membership.withoutDeparted(known.masters().keySet()));
        boolean lacksReplicas =
                replicas.isEmpty() || known.replicas().size() < known.masters().size();
        if (lacksReplicas && !masters.isEmpty()) {
            askOnWorker(masters.remove(threads.clock().random().nextInt(masters.size())), topology::learnFrom);
        }
        if (membership.isBanActive()) {
            // After a redirection a node can be in both lists, and it gets only one query at a time.
            masters.removeAll(replicas);
            // These answers add no replica, because a master that is cut off could list a former master as one.
            masters.forEach(master -> askOnWorker(master, topology::read));
        }
    }

    private void askOnWorker(Host node, BiFunction<Host, Deadline, SlotMap> query) {
        threads.pool("replica").execute(() -> {
            if (unanswered.add(node)) {
                try {
                    SlotMap read = query.apply(node, threads.deadlineIn(TIME_LIMIT));
                    if (topology.knownSlots().sharesANodeWith(read)) {
                        membership.answered(node, read);
                    } else {
                        membership.failed(node); // another cluster has its address
                    }
                } catch (LockBackendException e) {
                    membership.failed(node);
                    SafeLog.log(Level.DEBUG, "a node of the cluster did not report its slots", e);
                } finally {
                    unanswered.remove(node);
                }
            }
        });
    }
}
