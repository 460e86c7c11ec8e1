// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.hosts.HostList;
import io.polylock.jdbc.internal.hosts.LentHosts;
import io.polylock.jdbc.internal.hosts.Node;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.pool.PoolCopy;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Applies {@link LentHosts} to the connections of an application's data source, once that is known to have several hosts. Thread-safe. */
final class LentHostCheck {

    private final ConnectionSource source;
    private final DialectSource dialects;
    private final LentHosts hosts;
    private final AtomicBoolean hasSeveralHosts = new AtomicBoolean();
    private volatile Optional<String> firstHost = Optional.empty();

    LentHostCheck(ConnectionSource source, DialectSource dialects) {
        this.source = source;
        this.dialects = dialects;
        this.hosts = new LentHosts(source.threads().clock());
    }

    /** Throws, and marks the connection as outdated, if it leads to a server that may lack the locks. */
    void checkBefore(BorrowedConnection borrowed, Deadline deadline) throws SQLException {
        String host = borrowed.host();
        if (firstHost.isEmpty()) {
            if (HostList.isIn(String.valueOf(borrowed.connection().getMetaData().getURL()))) {
                noteSeveralHosts();
            } else if (!PoolCopy.hasOneHost(source)) {
                // Such a data source may change its URL, and the next host must then be compared with this one.
                var _ = accepts(borrowed, deadline);
            }
            firstHost = Optional.of(host);
        } else if (!host.isEmpty() && !firstHost.get().equals(host)) {
            noteSeveralHosts();
        }
        if (hasSeveralHosts.get() && !accepts(borrowed, deadline)) {
            borrowed.markOutdated();
            throw dialects.errors().formerPrimary();
        }
    }

    /** Throws if the driver has moved the connection to a wrong host during an operation, whose statements may then have run there. */
    void checkAfter(BorrowedConnection borrowed, Deadline deadline) {
        if (hasSeveralHosts.get() && borrowed.hasChangedHost() && !isHarmless(borrowed, deadline)) {
            borrowed.markBroken();
            throw dialects.errors().hostChanged();
        }
    }

    private boolean isHarmless(BorrowedConnection borrowed, Deadline deadline) {
        try {
            Connection moved = borrowed.lent();
            new TimedConnection(moved, deadline).limitWait();
            Node node = dialects.of(moved).node(moved, source.threads().clock());
            return hosts.accepts(moved, LentConnection.host(moved).orElse(""), () -> node)
                    || node.role() == Node.Role.FOLLOWER;
        } catch (SQLException e) {
            return false;
        }
    }

    /** Asks a server that has refused a write, so that its demotion is known before the connection is closed. */
    void recheck(BorrowedConnection borrowed, Deadline deadline) {
        if (firstHost.isPresent() && !PoolCopy.hasOneHost(source)) {
            hosts.distrust();
            BestEffort.quietly(() -> accepts(borrowed, deadline));
        }
    }

    /** A connection whose pool hides the driver cannot be checked, and passes. */
    private boolean accepts(BorrowedConnection borrowed, Deadline deadline) throws SQLException {
        Connection connection = borrowed.connection();
        return borrowed.host().isEmpty()
                || hosts.accepts(LentConnection.ofDriver(borrowed.lent()), borrowed.host(), () -> {
                    Node node = dialects.of(connection)
                            .node(connection, source.threads().clock());
                    if (borrowed.hasChangedHost()) {
                        borrowed.markOutdated(); // the answers may come from two servers
                        throw dialects.errors().formerPrimary();
                    }
                    new TimedConnection(connection, deadline).limitWait();
                    return node;
                });
    }

    private void noteSeveralHosts() {
        if (!hasSeveralHosts.getAndSet(true)) {
            SafeLog.log(
                    Level.WARNING,
                    "the manager uses a data source with several hosts as it is, and cannot see the other hosts, so a lock"
                            + " can have two holders if a former primary returns writable; open the manager with the URL (polylock.url in Spring Boot)");
        }
    }
}
