// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.FailoverProxy;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** Creates the fence table, deletes its idle rows and cancels statements, each on a connection of its own. Thread-safe. */
public final class FenceMaintenance {

    private static final Duration PERIOD = Duration.ofMinutes(15);
    private static final Duration TIME_LIMIT = Duration.ofSeconds(30);

    /** Not empty, because a mode of MariaDB reads that as NULL. */
    private static final String BEFORE_ALL_NAMES = "\t";

    private final Connections connections;
    private final BackendThreads threads;
    private final FenceName name;
    private final AtomicBoolean hasCheckedSettings = new AtomicBoolean();
    private final ExpiringFlag isPausing = new ExpiringFlag();

    /** Lends a connection of the application to a task. */
    public interface Connections {
        void use(Task task) throws SQLException;
    }

    public interface Task {
        void run(Connection connection) throws SQLException;
    }

    public FenceMaintenance(Connections connections, FenceName name, BackendThreads threads) {
        this.name = name;
        this.threads = threads;
        this.connections = connections;
    }

    /** Sends no CREATE if there is a table, because even IF NOT EXISTS needs the privilege to create one. */
    public void createTable() {
        try {
            connections.use(connection -> withAutoCommit(connection, this::createTable));
        } catch (SQLException e) {
            throw new LockBackendException(Outcome.UNKNOWN, "the creation of " + name + " got no connection", e);
        }
    }

    private void createTable(Connection connection) throws SQLException {
        FenceTable table = FenceTable.of(connection, name);
        try {
            if (!exists(connection)) {
                timed(connection).update(table.schemaFile().statement(table.quoted()), List.of());
            }
        } catch (SQLException e) {
            // Another process may have created it, and a read-only database needs none.
            if (!exists(connection) && !table.isReadOnly(timed(connection))) {
                throw new LockBackendException(
                        Outcome.REFUSED,
                        name + " could not be created (SQLState " + e.getSQLState() + "); run io/polylock/jdbc/"
                                + table.schemaFile().file() + " in a migration",
                        e);
            }
        }
    }

    private boolean exists(Connection connection) {
        try {
            timed(connection)
                    .update("SELECT 1 FROM " + FenceTable.of(connection, name).quoted() + " WHERE 1 = 0", List.of());
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    /** Warns in the background if the transaction of a vanished client would keep its rows for hours, or if writes may go unclaimed. */
    public void checkSettings() {
        threads.tryCleanUp(
                "check",
                () -> BestEffort.run(
                        "the settings of the database were not read",
                        () -> connections.use(connection -> withAutoCommit(connection, this::checkSettings))));
    }

    private void checkSettings(Connection connection) throws SQLException {
        FenceTable table = FenceTable.of(connection, name);
        if (hasCheckedSettings.getAndSet(true)) {
            return;
        }
        if (table.overridesReadOnly(inBackground(connection))) {
            SafeLog.log(
                    Level.WARNING,
                    "the user of the database can write despite read_only, but @Locked claims nothing in " + name
                            + " on a read-only server; turn read_only off on a primary, or use a user without administrative privileges");
        } else if (!table.isReadOnly(inBackground(connection))) {
            table.missingTimeout(inBackground(connection))
                    .ifPresent(
                            setting -> SafeLog.log(
                                    Level.WARNING,
                                    "if a machine vanishes during a locked transaction, its rows in " + name
                                            + " stay locked for hours; set " + setting
                                            + " in the database to more than the longest pause of a healthy transaction, and at most an hour"));
        }
    }

    /** Runs in the background, because the pool may have no free connection before the aborted holder has returned its own. */
    public void cancelStatementOf(FenceTable.Holder holder) {
        threads.tryCleanUp(
                "abort",
                () -> BestEffort.run(
                        "the statement of an aborted holder was not cancelled",
                        () -> connections.use(connection ->
                                FenceTable.of(connection, name).cancelStatement(inBackground(connection), holder))));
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
        BestEffort.run("the cleanup of " + name + " got no connection", () -> {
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
    private Optional<String> deleteBatch(Connection connection, String after) throws SQLException {
        checkSettings(connection);
        FenceTable table = FenceTable.of(connection, name);
        List<String> idle = List.of();
        try {
            idle = table.idleAfter(inBackground(connection), after);
            if (!idle.isEmpty()) {
                table.deleteIdle(inBackground(connection), idle);
            }
        } catch (SQLException e) {
            // With REPEATABLE READ as the default of the pool, a concurrent claim makes one batch fail.
            if (table.failureOf(e) != FenceTable.Failure.STALE_SNAPSHOT) {
                SafeLog.logFailure(Level.WARNING, "the cleanup of " + name + " failed, and is repeated later", e);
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

    /** The application may close its pool at any time, because it does not know of these statements. */
    private static FenceConnection inBackground(Connection connection) {
        return timed(FailoverProxy.withoutReplication(connection));
    }

    private static FenceConnection timed(Connection connection) {
        return new FenceConnection(connection, Deadline.in(TIME_LIMIT));
    }
}
