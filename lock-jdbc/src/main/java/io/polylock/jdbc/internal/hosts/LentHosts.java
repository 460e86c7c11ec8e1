// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.jdbc.internal.hosts.Node.Role;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Checks the hosts of the connections that an application's data source lends. The driver chooses them, and this class never connects.
 * Each session asks its server at its first use, once a minute, and after a change among the hosts. Thread-safe.
 *
 * <ol>
 *   <li>The nodes of one cluster, and several ways to one server, are all used.
 *   <li>The locks follow the data source to another writable server, unless something shows that it may lack them.
 *   <li>They follow it even there, with a warning, once the data source has lent no connection to the primary for some time. That server
 *       may be the only one that can write.
 *   <li>If the data source alternates between two servers that have stayed writable, nothing is granted.
 * </ol>
 */
public final class LentHosts {

    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

    /**
     * The wait before the locks follow the data source to a PostgreSQL server with an earlier timeline. That is almost always a former
     * primary, so an operator gets time to stop it. The wait is finite, because a major upgrade also resets the timeline.
     */
    private static final Duration WAIT_FOR_EARLIER_TIMELINE = Duration.ofMinutes(5);

    /** What a host has reported, and when. */
    private record Server(String host, Node node, long seenNanos) {}

    private final LockClock clock;

    /** The last accepted answer of each session. */
    private final Map<Object, Server> trusted = Collections.synchronizedMap(new WeakHashMap<>());

    /**
     * The last significant state of each host other than the primary: when the locks left it, when it was read-only, or when it was
     * first rejected. A later answer is compared with it, to tell a promotion from a restart.
     */
    @GuardedBy("this")
    private final Map<String, Node> others = new HashMap<>();

    @GuardedBy("this")
    private Optional<Server> primary = Optional.empty();

    /** The first writable server that was rejected since the primary was last seen writable. */
    @GuardedBy("this")
    private Optional<Server> rejected = Optional.empty();

    /** The hosts that were writable while the primary was writable before and after. They may lack its locks. */
    @GuardedBy("this")
    private final Set<String> writableBesidePrimary = new HashSet<>();

    /**
     * A host that has stayed writable beside the primary without a restart. Other managers may keep their locks there, so nothing is
     * granted.
     */
    @GuardedBy("this")
    private Optional<Server> secondPrimary = Optional.empty();

    public LentHosts(LockClock clock) {
        this.clock = clock;
    }

    /**
     * Returns false for a connection to a server that may lack the locks. A primary that has become read-only passes, because the error
     * of its statement tells the cause.
     *
     * @param session the same object for each loan of one connection
     * @throws SQLException if the connection is broken, if two hosts are writable, or if the clocks of a cluster differ
     */
    public boolean accepts(Object session, String host, SqlSupplier<Node> server) throws SQLException {
        Server last = trusted.get(session);
        return (last != null && last.host.equals(host) && !isOlder(last, CHECK_INTERVAL))
                || decide(session, new Server(host, server.get(), clock.nanoTime()));
    }

    /** The primary may have changed, so the next loan of each connection checks its server again. */
    public void distrust() {
        trusted.clear();
    }

    private synchronized boolean decide(Object session, Server lent) throws SQLException {
        if (lent.node.role() == Role.FOLLOWER) {
            return acceptsFollower(lent);
        }
        Server current = primary.orElse(lent);
        boolean hasLocks = hasLocks(lent, current);
        if (hasLocks) {
            requireEqualClocks(lent, current);
            rejected.ifPresent(other -> noteBothWritable(other, lent));
            rejected = Optional.empty();
        }
        requireOnePrimary(current);
        if (!hasLocks && !follows(lent, current)) {
            return false;
        }
        if (!lent.host.equals(current.host) && !(hasLocks && lent.node.server().equals(current.node.server()))) {
            others.put(current.host, current.node);
        }
        primary = Optional.of(lent);
        trusted.put(session, lent);
        return true;
    }

    private synchronized boolean acceptsFollower(Server lent) {
        boolean isDemoted =
                primary.filter(current -> current.host.equals(lent.host)).isPresent();
        others.put(lent.host, lent.node);
        writableBesidePrimary.remove(lent.host);
        rejected = rejected.filter(other -> !other.host.equals(lent.host));
        secondPrimary = secondPrimary.filter(other -> !isDemoted && !other.host.equals(lent.host));
        if (isDemoted) {
            primary = Optional.of(lent);
        }
        return lent.node.sharesDataWith(primary.orElse(lent).node);
    }

    private synchronized boolean hasLocks(Server lent, Server current) {
        if (lent.node.role() == Role.DETACHED) {
            return primary.isPresent() && current.node.role() == Role.DETACHED && lent.host.equals(current.host);
        }
        if (lent.host.equals(current.host)) {
            return lent.node.cluster().isPresent() || current.node.cluster().isEmpty();
        }
        // If the primary's view of the cluster has changed and this node still has its old one, the cluster is split
        // between them.
        String membership = lent.node.membership();
        boolean isSplitOff = !membership.equals(current.node.membership())
                && membership.equals(
                        others.getOrDefault(lent.host, current.node).membership());
        return lent.node.sharesDataWith(current.node) && !isSplitOff;
    }

    /** Whether the locks move to a writable server that does not share its data with the primary. */
    private synchronized boolean follows(Server lent, Server current) {
        distrust();
        String move = "the locks follow the data source from the host " + current.host + " to " + lent.host;
        if (mayBePromoted(lent, current)) {
            SafeLog.log(Level.INFO, move);
        } else if (rejected.filter(first -> isOlder(first, waitFor(lent.node, current.node)))
                .isPresent()) {
            SafeLog.log(
                    Level.WARNING,
                    move
                            + ", which may lack them; let each server start read-only, and keep only the primary writable");
        } else {
            rejected = rejected.or(() -> Optional.of(lent));
            others.putIfAbsent(lent.host, lent.node);
            return false;
        }
        rejected = Optional.empty();
        writableBesidePrimary.clear();
        return true;
    }

    private synchronized boolean mayBePromoted(Server lent, Server current) {
        if (lent.node.role() == Role.DETACHED || current.node.cluster().isPresent()) {
            return false;
        }
        if (current.node.role() == Role.FOLLOWER) {
            return !writableBesidePrimary.contains(lent.host);
        }
        if (lent.node.timeline() != current.node.timeline()) {
            return lent.node.timeline() > current.node.timeline();
        }
        Node last = others.get(lent.host);
        if (last != null) {
            return last.role() == Role.FOLLOWER && last.hasSameStartAs(lent.node);
        }
        // The host was never seen before. MySQL has no timelines, and its drivers lend no replica, so that is how a
        // normal failover looks. On PostgreSQL the timeline is equal here, and a later start may be that of the
        // restarted primary behind another proxy.
        return lent.node.timeline() == 0 || lent.node.startSeconds() > current.node.startSeconds();
    }

    private static Duration waitFor(Node lent, Node current) {
        return lent.timeline() < current.timeline() ? WAIT_FOR_EARLIER_TIMELINE : Succession.USUAL_TTL;
    }

    private synchronized void noteBothWritable(Server other, Server current) {
        writableBesidePrimary.add(other.host);
        Node last = others.getOrDefault(other.host, other.node);
        if (last.role() == Role.PRIMARY
                && last.hasSameStartAs(other.node)
                && other.node.timeline() == current.node.timeline()
                && current.node.cluster().isEmpty()) {
            secondPrimary = Optional.of(new Server(other.host, other.node, current.seenNanos));
        }
    }

    private synchronized void requireOnePrimary(Server current) throws SQLException {
        secondPrimary = secondPrimary.filter(other -> !isOlder(other, CHECK_INTERVAL));
        if (secondPrimary.isPresent()) {
            throw SinglePrimary.twoWritableHosts(current.host, secondPrimary.get().host);
        }
    }

    /**
     * Throws if the clocks of two nodes of a cluster differ. An old reading is not compared, because the clock may have been corrected
     * since.
     */
    private void requireEqualClocks(Server lent, Server current) throws SQLException {
        if (!lent.host.equals(current.host) && lent.node.cluster().isPresent() && !isOlder(current, CHECK_INTERVAL)) {
            SinglePrimary.requireClockNotAhead(lent.host, lent.node, current.host, current.node);
            SinglePrimary.requireClockNotAhead(current.host, current.node, lent.host, lent.node);
        }
    }

    private boolean isOlder(Server answer, Duration age) {
        return clock.nanoTime() - answer.seenNanos >= age.toNanos();
    }
}
