// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import io.polylock.internal.support.SafeLog;
import io.polylock.jdbc.internal.connection.Hosts.Survey;
import io.polylock.jdbc.internal.connection.Node.Role;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A writer, and the hosts that may succeed it. Being writable is not enough, because a former primary that has restarted is writable
 * and lacks the newer locks. A successor is a peer, which shares its data with the writer, or was promoted: it has a later timeline, or was
 * seen as a follower and has not restarted since. Thread-safe.
 */
final class Succession {

    private final String host;
    private final List<String> others;

    // guarded by this
    private final Set<String> proxies = new HashSet<>();
    private final Map<String, Node> followers = new HashMap<>();
    private final Set<String> reported = new HashSet<>();
    private Node writer;

    /** The writer when all other hosts were last known not to compete with it. */
    private Node unrivalled;

    Succession(String host, List<String> hosts, Survey survey) {
        this.host = host;
        this.writer = survey.node(host);
        this.unrivalled = writer;
        this.others = new ArrayList<>(hosts);
        Collections.rotate(others, -hosts.indexOf(host));
        others.remove(host);
        learn(survey);
    }

    String host() {
        return host;
    }

    /** The other hosts, beginning with the next one in the URL. */
    List<String> others() {
        return others;
    }

    synchronized boolean isCluster() {
        return writer.cluster().isPresent();
    }

    /** Returns the role of the writer's host. A node that has restarted without its cluster is no writer. */
    synchronized Role confirm(Node now) {
        if (isCluster() && now.cluster().isEmpty()) {
            return Role.DETACHED;
        }
        if (now.role() == Role.WRITER) {
            writer = now;
        }
        return now.role();
    }

    /** Whether the writer has restarted, and a follower may have been promoted meanwhile. */
    synchronized boolean hasRestarted() {
        return !isCluster() && !writer.hasSameStartAs(unrivalled);
    }

    /** Remembers the followers and the other ways to the same server. */
    synchronized void learn(Survey survey) {
        survey.nodes().forEach((other, node) -> {
            if (node.role() == Role.FOLLOWER) {
                followers.put(other, node);
                reported.remove(other);
            }
            if (node.server().equals(writer.server())) {
                proxies.add(other);
            } else if (survey.nodes().containsKey(host)) {
                proxies.remove(other);
            }
        });
        if (survey.nodes().keySet().containsAll(others) && rivals(survey).isEmpty()) {
            unrivalled = writer;
        }
    }

    /** The other hosts that can commit, and may lack the locks of the writer. */
    synchronized List<String> rivals(Survey survey) {
        return writers(survey).stream()
                .filter(other -> !survey.node(other).sharesDataWith(writer))
                .toList();
    }

    synchronized List<String> peers(Survey survey) {
        return writers(survey).stream()
                .filter(other -> survey.node(other).sharesDataWith(writer) || (proxies.contains(other) && !isCluster()))
                .toList();
    }

    synchronized List<String> promoted(Survey survey) {
        return rivals(survey).stream()
                .filter(other -> !isCluster() && wasPromoted(other, survey.node(other)))
                .toList();
    }

    /** Warns once of each rival, when the manager stays where it is. */
    synchronized void report(Survey survey) {
        rivals(survey).stream()
                .filter(reported::add)
                .forEach(
                        other -> SafeLog.log(
                                Level.WARNING,
                                "the host " + other + " is writable, but may lack the locks of " + host
                                        + ", so the manager does not move there; make it read-only, or restart the application if it is the primary"));
    }

    private boolean wasPromoted(String other, Node node) {
        return node.timeline() > writer.timeline()
                || Optional.ofNullable(followers.get(other))
                        .filter(node::hasSameStartAs)
                        .isPresent();
    }

    private List<String> writers(Survey survey) {
        return others.stream().filter(other -> survey.has(other, Role.WRITER)).toList();
    }
}
