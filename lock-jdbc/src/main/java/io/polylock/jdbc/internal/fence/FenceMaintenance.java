// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.DaemonThreads;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** Creates the fence table and deletes its idle rows, on a connection of its own in auto-commit mode. Thread-safe. */
public final class FenceMaintenance {

    private static final Duration PERIOD = Duration.ofMinutes(15);
    private static final Duration TIME_LIMIT = Duration.ofSeconds(30);

    private final Connections connections;
    private final AtomicLong nextCleanupNanos = new AtomicLong(System.nanoTime());

    /** Lends a connection of the application to a task. */
    public interface Connections {
        void use(Task task) throws SQLException;
    }

    public interface Task {
        void run(Connection connection) throws SQLException;
    }

    public FenceMaintenance(Connections connections) {
        this.connections = connections;
    }

    /** Sends no CREATE if there is a table, because even IF NOT EXISTS needs the right to create one. */
    public void createTable() {
        try {
            connections.use(connection -> withAutoCommit(connection, FenceMaintenance::createTable));
        } catch (SQLException e) {
            throw new LockBackendException(Outcome.UNKNOWN, "the creation of polylock_fence got no connection", e);
        }
    }

    private static void createTable(Connection connection) throws SQLException {
        FenceTable table = FenceTable.of(connection);
        try {
            if (!exists(connection)) {
                timed(connection).update(table.schemaFile().statement(), List.of());
            }
        } catch (SQLException e) {
            if (!exists(connection)) { // Another process may have created it.
                throw new LockBackendException(
                        Outcome.REFUSED,
                        "polylock_fence could not be created (SQLState " + e.getSQLState() + "); run io/polylock/jdbc/"
                                + table.schemaFile().file() + " in a migration",
                        e);
            }
        }
    }

    private static boolean exists(Connection connection) {
        try {
            timed(connection).update("SELECT 1 FROM polylock_fence WHERE 1 = 0", List.of());
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    /** Starts a cleanup in the background after the first claim, because a process may be short-lived, and then once in each period. */
    public void afterClaim(Connection ofClaim) {
        long now = System.nanoTime();
        long next = nextCleanupNanos.get();
        if (next - now <= 0 && nextCleanupNanos.compareAndSet(next, now + PERIOD.toNanos())) {
            DaemonThreads.create("polylock-fence-cleanup", () -> cleanUp(ofClaim))
                    .start();
        }
    }

    @SuppressWarnings(
            "ReferenceEquality") // A source with a single connection returns the one whose transaction is open.
    private void cleanUp(Connection ofClaim) {
        try {
            connections.use(connection -> {
                if (connection != ofClaim) {
                    withAutoCommit(connection, FenceMaintenance::deleteIdleRows);
                }
            });
        } catch (SQLException | RuntimeException e) {
            SafeLog.log(Level.DEBUG, "the cleanup of polylock_fence got no connection", e); // as at the shutdown
        }
    }

    private static void deleteIdleRows(Connection connection) {
        try {
            FenceTable table = FenceTable.of(connection);
            List<String> idle = table.idleAfter(timed(connection), "");
            while (!idle.isEmpty()) {
                table.deleteIdle(timed(connection), idle);
                idle = table.idleAfter(timed(connection), idle.get(idle.size() - 1));
            }
        } catch (SQLException e) {
            SafeLog.logFailure(Level.WARNING, () -> "the cleanup of polylock_fence failed, and is repeated later", e);
        }
    }

    /** No row stays locked between two statements, even if the process is paused. */
    private static void withAutoCommit(Connection connection, Task task) throws SQLException {
        boolean before = connection.getAutoCommit();
        connection.setAutoCommit(true);
        try {
            task.run(connection);
        } finally {
            connection.setAutoCommit(before);
        }
    }

    private static TimedConnection timed(Connection connection) {
        return new TimedConnection(connection, Deadline.in(TIME_LIMIT));
    }
}
