// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.hosts.Hosts.Survey;
import io.polylock.jdbc.internal.hosts.Node.Role;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A primary, and the hosts that may succeed it. Being writable is not enough, because a former primary that has restarted is writable
 * and lacks the newer locks. A successor is a peer, which shares its data with the primary, or was promoted: it has a later timeline, or was
 * seen as a follower and has not restarted since, or is writable while the primary is read-only. Thread-safe.
 */
final class Succession {

    /** The default TTL. The manager waits this long before it moves to a host that may lack the locks, so that their leases have ended. */
    static final Duration USUAL_TTL = Duration.ofSeconds(30);

    private final String host;
    private final List<String> others;

    @GuardedBy("this")
    private final Set<String> proxies = new HashSet<>();

    @GuardedBy("this")
    private final Map<String, Node> followers = new HashMap<>();

    /** The hosts that were writable at the same time as the primary. */
    @GuardedBy("this")
    private final Set<String> writableBesidePrimary = new HashSet<>();

    /** A promoted host to which other managers may have moved while the primary restarted. */
    @GuardedBy("this")
    private Optional<String> promotedDuringRestart = Optional.empty();

    @GuardedBy("this")
    private Node primary;

    /**
     * The state of the primary when it was last the only writable server. A different start time now shows that it has restarted
     * since.
     */
    @GuardedBy("this")
    private Node onlyWritable;

    /** Set while leases of the primary may still run. A host that was writable beside it may lack them, and cannot succeed it yet. */
    private final ExpiringFlag hasLeases;

    /** The state of the primary at the last survey of the other hosts. */
    @GuardedBy("this")
    private Node compared;

    Succession(String host, List<String> hosts, Survey survey, LockClock clock) {
        this.hasLeases = new ExpiringFlag(clock);
        hasLeases.setFor(USUAL_TTL);
        this.host = host;
        this.primary = survey.node(host);
        this.onlyWritable = primary;
        this.compared = primary;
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
        return primary.cluster().isPresent();
    }

    /** Returns the role of the primary's host. A node that has restarted without its cluster is no primary. */
    synchronized Role confirm(Node now) {
        if (isCluster() && now.cluster().isEmpty()) {
            return Role.DETACHED;
        }
        if (now.role() == Role.PRIMARY) {
            primary = now;
            hasLeases.setFor(USUAL_TTL);
        }
        return now.role();
    }

    synchronized boolean hasSeenTwoWritable() {
        return !writableBesidePrimary.isEmpty();
    }

    /** Whether the primary has restarted, and a follower may have been promoted meanwhile. */
    private synchronized boolean hasRestarted() {
        return !isCluster() && !primary.hasSameStartAs(onlyWritable);
    }

    /**
     * Whether the other hosts must be asked before a new connection is used. After a restart of the primary, one of them may have been
     * promoted. One survey is enough, even if a host was off, unless it has found such a promotion.
     */
    synchronized boolean needsSurvey() {
        return hasRestarted() && (promotedDuringRestart.isPresent() || !primary.hasSameStartAs(compared));
    }

    /** Remembers the followers and the other ways to the same server. */
    synchronized void learn(Survey survey) {
        survey.nodes().forEach((other, node) -> {
            if (node.role() == Role.FOLLOWER) {
                followers.put(other, node);
                writableBesidePrimary.remove(other);
                promotedDuringRestart = promotedDuringRestart.filter(known -> !known.equals(other));
            }
            if (node.server().equals(primary.server())) {
                proxies.add(other);
            } else if (survey.has(host, Role.PRIMARY)) {
                proxies.remove(other);
            }
        });
        compared = primary;
        if (survey.nodes().keySet().containsAll(others)
                && writableWithOtherData(survey).isEmpty()) {
            onlyWritable = primary;
        }
    }

    /** The other hosts that can commit, and may lack the locks of the primary. */
    synchronized List<String> writableWithOtherData(Survey survey) {
        return writable(survey).stream()
                .filter(other -> !sharesData(survey.node(other)))
                .toList();
    }

    synchronized List<String> peers(Survey survey) {
        return writable(survey).stream()
                .filter(other -> sharesData(survey.node(other)) || isProxy(other))
                .toList();
    }

    synchronized List<String> promoted(Survey survey) {
        return writableWithOtherData(survey).stream()
                .filter(other -> !isCluster() && wasPromoted(other, survey))
                .toList();
    }

    /** Returns a promoted host if the primary has restarted, and so may be a former primary. Both are writable then. */
    synchronized Optional<String> promotedDuringRestart(Survey survey) {
        if (hasRestarted()) {
            promotedDuringRestart =
                    promotedDuringRestart.or(() -> promoted(survey).stream().findFirst());
        }
        return promotedDuringRestart;
    }

    /** To be called if the manager stays with a primary that can commit. Warns once of each other writable host. */
    synchronized void stayDespiteOtherWritable(Survey survey) {
        for (String other : writableWithOtherData(survey)) {
            if (writableBesidePrimary.add(other)) {
                SafeLog.log(
                        Level.WARNING,
                        "the host " + other + " is writable, but the manager keeps its locks on " + host
                                + ", which is writable too; make the one that is not the primary read-only");
            }
        }
    }

    private synchronized boolean sharesData(Node other) {
        return other.sharesDataWith(primary);
    }

    private synchronized boolean isProxy(String other) {
        return proxies.contains(other) && !isCluster();
    }

    private synchronized boolean wasPromoted(String other, Survey survey) {
        Node node = survey.node(other);
        boolean isSwitchover =
                survey.has(host, Role.FOLLOWER) && (!writableBesidePrimary.contains(other) || !hasLeases.isSet());
        return isSwitchover
                || node.timeline() > primary.timeline()
                || Optional.ofNullable(followers.get(other))
                        .filter(node::hasSameStartAs)
                        .isPresent();
    }

    private List<String> writable(Survey survey) {
        return others.stream().filter(other -> survey.has(other, Role.PRIMARY)).toList();
    }
}
