// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.BestEffort;
import io.polylock.internal.support.ExpiringFlag;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** Creates the fence table and deletes its idle rows, on a connection of its own in auto-commit mode. Thread-safe. */
public final class FenceMaintenance {

    private static final Duration PERIOD = Duration.ofMinutes(15);
    private static final Duration TIME_LIMIT = Duration.ofSeconds(30);

    /** Not empty, because a mode of MariaDB reads that as NULL. */
    private static final String BEFORE_ALL_NAMES = "\t";

    private final Connections connections;
    private final BackendThreads threads = new BackendThreads("polylock-fence", LockClock.system());
    private final ExpiringFlag isPausing = new ExpiringFlag();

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
        if (isPausing.trySetFor(PERIOD)) {
            Connection inUse = withoutProxy(ofClaim);
            threads.tryCleanUp("cleanup", () -> cleanUp(inUse));
        }
    }

    /** Returns the connection after each batch, because the application may need it. */
    private void cleanUp(Connection inUse) {
        Deque<String> next = new ArrayDeque<>(List.of(BEFORE_ALL_NAMES));
        // It fails at the shutdown, for example.
        BestEffort.run("the cleanup of polylock_fence got no connection", () -> {
            while (!next.isEmpty()) {
                String after = next.pop();
                connections.use(connection -> {
                    // A source with a single connection returns the one whose transaction is open.
                    if (connection.getAutoCommit() || !withoutProxy(connection).equals(inUse)) {
                        withAutoCommit(
                                connection, own -> deleteBatch(own, after).ifPresent(next::push));
                    }
                });
            }
        });
    }

    /** Returns the name after which the next batch begins. */
    private static Optional<String> deleteBatch(Connection connection, String after) throws SQLException {
        FenceTable table = FenceTable.of(connection);
        List<String> idle = List.of();
        try {
            idle = table.idleAfter(timed(connection), after);
            if (!idle.isEmpty()) {
                table.deleteIdle(timed(connection), idle);
            }
        } catch (SQLException e) {
            // With REPEATABLE READ as the default of the pool, a concurrent claim makes one batch fail.
            if (table.failureOf(e) != FenceTable.Failure.STALE_SNAPSHOT) {
                SafeLog.logFailure(Level.WARNING, "the cleanup of polylock_fence failed, and is repeated later", e);
                return Optional.empty();
            }
        }
        return idle.stream().skip(FenceTable.BATCH - 1).findFirst();
    }

    private static Connection withoutProxy(Connection connection) {
        try {
            return connection.getMetaData().getConnection();
        } catch (SQLException closed) {
            return connection;
        }
    }

    /** No row stays locked between two statements, even if the process is paused. */
    private static void withAutoCommit(Connection connection, Task task) throws SQLException {
        if (connection.getAutoCommit()) {
            task.run(connection);
            return;
        }
        connection.setAutoCommit(true);
        try {
            task.run(connection);
        } finally {
            connection.setAutoCommit(false);
        }
    }

    private static FenceConnection timed(Connection connection) {
        return new FenceConnection(connection, Deadline.in(TIME_LIMIT));
    }
}
