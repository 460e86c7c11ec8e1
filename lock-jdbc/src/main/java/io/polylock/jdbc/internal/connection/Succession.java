// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import io.polylock.internal.support.SafeLog;
import io.polylock.jdbc.internal.connection.Hosts.Survey;
import io.polylock.jdbc.internal.connection.Node.Role;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A writer, and the hosts that may succeed it. Being writable is not enough, because a former primary that has restarted is writable
 * and lacks the newer locks. A successor shares its data with the writer, has a later timeline, or was seen as a follower of this writer
 * and has not restarted since. Thread-safe.
 */
final class Succession {

    private final String host;
    private final List<String> others;
    private final Set<String> peers = ConcurrentHashMap.newKeySet();
    private final Map<String, Node> followers = new ConcurrentHashMap<>();
    private final Set<String> reported = ConcurrentHashMap.newKeySet();
    private volatile Node writer;

    Succession(String host, List<String> hosts, Survey survey) {
        this.host = host;
        this.writer = survey.node(host);
        this.others = new ArrayList<>(hosts);
        Collections.rotate(others, -hosts.indexOf(host));
        others.remove(host);
        var unused = successors(survey);
    }

    String host() {
        return host;
    }

    /** The other hosts, beginning with the next one in the URL. */
    List<String> others() {
        return others;
    }

    boolean isPeer(String other) {
        return peers.contains(other);
    }

    /** The other hosts that have not shared their data with the writer. Only their history tells whether they may take over. */
    List<String> watched() {
        return others.stream().filter(other -> !isPeer(other)).toList();
    }

    /** A host that has just become a follower must be known as one soon, because the next failover may follow. */
    Duration watchInterval() {
        return Duration.ofSeconds(followers.keySet().containsAll(watched()) ? 5 : 1);
    }

    /** Returns the role of the writer's host. A node that has restarted without its cluster is no writer. */
    Role confirm(Node now) {
        if (hasLeftCluster(now)) {
            return Role.DETACHED;
        }
        writer = now;
        return now.role();
    }

    /** Remembers the followers among the other hosts, and returns those that may take over now. */
    List<String> successors(Survey survey) {
        List<String> successors = new ArrayList<>();
        for (String other : others.stream().filter(survey.nodes()::containsKey).toList()) {
            Node node = survey.node(other);
            if (node.sharesDataWith(writer)) {
                peers.add(other);
            }
            if (node.role() == Role.FOLLOWER) {
                followers.put(other, node);
                reported.remove(other);
            } else if (node.role() == Role.WRITER && maySucceed(other, node)) {
                successors.add(other);
            } else if (node.role() == Role.WRITER && reported.add(other)) {
                SafeLog.log(
                        Level.WARNING,
                        "the host " + other + " is writable, but may lack the locks of " + host
                                + ", so the manager does not move there; make it read-only, or restart the application if it is the primary");
            }
        }
        return successors;
    }

    private boolean maySucceed(String other, Node node) {
        boolean wasPromoted = node.timeline() > writer.timeline()
                || Optional.ofNullable(followers.get(other))
                        .filter(before -> Math.abs(node.startSeconds() - before.startSeconds()) <= 1)
                        .isPresent();
        return (wasPromoted || isPeer(other)) && !hasLeftCluster(node);
    }

    private boolean hasLeftCluster(Node node) {
        return writer.cluster().isPresent() && node.cluster().isEmpty();
    }
}
