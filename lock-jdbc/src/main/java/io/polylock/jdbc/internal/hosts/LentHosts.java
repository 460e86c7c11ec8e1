// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.jdbc.internal.hosts.Node.Role;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Checks the hosts of the connections that an application's data source lends. The driver chooses them, and this class never connects.
 * A server is asked about itself once a minute, and whenever the host differs from that of the locks. Thread-safe.
 *
 * <ol>
 *   <li>The nodes of one cluster, and several ways to one server, are all used.
 *   <li>The locks follow the data source to another writable server, unless that is a former primary: it has an earlier timeline, or the
 *       locks have left it and it was not read-only since its start.
 *   <li>They return to such a server if the present one is read-only. Without timelines they also return, with a warning, after the data
 *       source has lent no other connection for 30 s.
 *   <li>If the data source alternates between two servers that have stayed writable, nothing is granted.
 * </ol>
 */
public final class LentHosts {

    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

    private record Server(String host, Node node) {}

    private record Suspect(Server server, Deadline trustedFrom) {}

    private volatile boolean hasSeenPrimary;

    /** The hosts that need no question until these times. */
    private final Map<String, Deadline> trusted = new ConcurrentHashMap<>();

    /** What the other hosts were when the locks left them, or when they were last read-only. */
    @GuardedBy("this")
    private final Map<String, Node> others = new HashMap<>();

    @GuardedBy("this")
    private Optional<Server> primary = Optional.empty();

    /** The former primary that the data source has lent since the last connection to the primary. */
    @GuardedBy("this")
    private Optional<Suspect> suspect = Optional.empty();

    @GuardedBy("this")
    private Optional<Suspect> rival = Optional.empty();

    /**
     * Returns false for a connection to a former primary. One to a read-only server passes, because its statement fails by itself.
     *
     * @throws SQLException if the connection is broken, or if there are two writable hosts
     */
    public boolean accepts(String host, SqlSupplier<Node> server) throws SQLException {
        Deadline nextCheck = trusted.get(host);
        return (nextCheck != null && !nextCheck.hasPassed()) || decide(new Server(host, server.get()));
    }

    public boolean hasSeenPrimary() {
        return hasSeenPrimary;
    }

    /** Lets the next connection ask its server. */
    public void distrust() {
        trusted.clear();
    }

    private synchronized boolean decide(Server lent) throws SQLException {
        Server current = primary.orElse(lent);
        boolean isCurrent = lent.host.equals(current.host);
        if (lent.node.role() != Role.PRIMARY) {
            others.put(lent.host, lent.node);
            rival = rival.filter(known -> !isCurrent && !known.server.host.equals(lent.host));
            primary = Optional.of(isCurrent ? lent : current);
            return true;
        }
        boolean hasLocks = isCurrent || lent.node.sharesDataWith(current.node);
        if (hasLocks) {
            suspect.map(Suspect::server)
                    .filter(other -> hasStayedWritable(other, lent))
                    .ifPresent(this::addRival);
            suspect = Optional.empty();
        } else if (current.node.role() == Role.PRIMARY
                && isFormerPrimary(lent, current)
                && !isTrustedAgain(lent, current)) {
            distrust();
            requireNoRival(current);
            return false;
        }
        requireNoRival(current);
        if (!hasLocks) {
            leave(current, lent);
        }
        primary = Optional.of(lent);
        hasSeenPrimary = true;
        trusted.put(lent.host, Deadline.in(CHECK_INTERVAL));
        return true;
    }

    private synchronized boolean isFormerPrimary(Server lent, Server current) {
        if (lent.node.timeline() != current.node.timeline()) {
            return lent.node.timeline() < current.node.timeline();
        }
        Node last = others.get(lent.host);
        return last != null && (last.role() == Role.PRIMARY || !last.hasSameStartAs(lent.node));
    }

    private synchronized boolean isTrustedAgain(Server lent, Server current) {
        suspect = suspect.or(() -> Optional.of(new Suspect(lent, Deadline.in(Succession.USUAL_TTL))));
        return lent.node.timeline() == current.node.timeline()
                && suspect.orElseThrow().trustedFrom.hasPassed();
    }

    private synchronized boolean hasStayedWritable(Server other, Server current) {
        Node last = others.get(other.host);
        return last != null
                && last.role() == Role.PRIMARY
                && last.hasSameStartAs(other.node)
                && other.node.timeline() == current.node.timeline();
    }

    private synchronized void addRival(Server other) {
        rival = Optional.of(new Suspect(other, Deadline.in(CHECK_INTERVAL)));
    }

    private synchronized void requireNoRival(Server current) throws SQLException {
        rival = rival.filter(known -> !known.trustedFrom.hasPassed());
        if (rival.isPresent()) {
            throw SinglePrimary.twoWritableHosts(current.host, rival.get().server.host);
        }
    }

    private synchronized void leave(Server former, Server next) {
        String move = "the locks follow the data source from the host " + former.host + " to " + next.host;
        if (former.node.role() == Role.PRIMARY && isFormerPrimary(next, former)) {
            SafeLog.log(
                    Level.WARNING,
                    move
                            + ", which may lack them; let each server start read-only, and keep only the primary writable");
        } else {
            SafeLog.log(Level.INFO, move);
        }
        others.put(former.host, former.node);
        suspect = Optional.empty();
        distrust();
    }
}
