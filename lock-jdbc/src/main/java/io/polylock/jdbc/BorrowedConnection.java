// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.internal.support.Deadline;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * A connection of a pool, and the settings with which the pool gets it back. A broken one is closed instead. For one thread at a time,
 * but any thread may {@linkplain #abort abort} it.
 */
final class BorrowedConnection {

    /** The product name that every driver for PostgreSQL reports. */
    static final String POSTGRESQL = "PostgreSQL";

    private static final String BEGIN = "BEGIN ISOLATION LEVEL READ COMMITTED";
    private static final String IS_READ_ONLY_SERVER =
            """
            SELECT pg_catalog.pg_is_in_recovery() OR reset_val = 'on'
            FROM pg_catalog.pg_settings WHERE name = 'default_transaction_read_only'
            """;

    private final Connection connection;
    private Optional<BaseConnection> driver = Optional.empty();
    private Optional<Settings> settings = Optional.empty();
    private Optional<ConnectionPermit> abandonedStatement = Optional.empty();
    private volatile boolean broken;

    /** Settings that {@link #prepare} changes. */
    private record Settings(boolean autoCommit, int networkTimeout) {}

    /** A task in a transaction. */
    interface Task<T> {
        T run() throws SQLException;
    }

    BorrowedConnection(Connection connection) {
        this.connection = connection;
    }

    Connection connection() {
        return connection;
    }

    /** Makes each statement its own transaction, and limits the wait for an answer. */
    void prepare(Deadline deadline) throws SQLException {
        Settings before = new Settings(connection.getAutoCommit(), connection.getNetworkTimeout());
        settings = Optional.of(before);
        if (!before.autoCommit()) {
            connection.setAutoCommit(true);
        }
        limitWait(connection, deadline);
    }

    /**
     * Whether no transaction is open. In a transaction a lock would stay invisible to others until the commit, so such a connection is
     * marked as broken. The pool does not detect a transaction that a plain BEGIN has opened.
     */
    boolean isIdle() throws SQLException {
        if (driver().isPresent() && driver.get().getTransactionState() != TransactionState.IDLE) {
            markBroken();
        }
        return !broken;
    }

    /** The name of the database product. */
    String product() throws SQLException {
        return driver().isPresent() ? POSTGRESQL : connection.getMetaData().getDatabaseProductName();
    }

    /** Sends an empty statement. A connection that does not answer is marked as broken. */
    boolean isAlive() {
        try {
            execute(connection, "");
        } catch (SQLException e) {
            markBroken();
        }
        return !broken;
    }

    /** Whether the server is a standby, or read-only by the configuration of the server, the database or the user. */
    boolean isOnReadOnlyServer() throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(IS_READ_ONLY_SERVER)) {
            return row.next() && row.getBoolean(1);
        }
    }

    /** Runs a task in a READ COMMITTED transaction that begins with the settings of some retry strategies. */
    <T> T inTransaction(Set<RetryStrategy> strategies, Task<T> task) throws SQLException {
        try {
            execute(
                    connection,
                    Stream.concat(Stream.of(BEGIN), strategies.stream().map(RetryStrategy::setting))
                            .filter(command -> !command.isEmpty())
                            .collect(Collectors.joining("; ")));
            T result = task.run();
            execute(connection, "COMMIT");
            return result;
        } catch (SQLException | RuntimeException e) {
            rollBack(e);
            throw e;
        }
    }

    /** Lets {@link #giveBack} close the connection. */
    void markBroken() {
        broken = true;
    }

    /**
     * Lets {@link #giveBack} close the connection and cancel its statement, which got no answer. The permit stays taken until then, because
     * the statement may still occupy a process of the server.
     */
    void abandonStatement(ConnectionPermit permit) {
        markBroken();
        if (abandonedStatement.isEmpty()) {
            permit.share();
            abandonedStatement = Optional.of(permit);
        }
    }

    /** Breaks the connection, so that a thread that waits for an answer returns. */
    void abort() {
        markBroken();
        abort(connection);
    }

    /** Returns the connection to its pool with its former settings. */
    void giveBack() {
        abandonedStatement.ifPresent(
                permit -> driver.ifPresentOrElse(statement -> Cancellation.start(statement, permit), permit::release));
        restoreSettings();
        if (broken) {
            abort(connection);
        }
        try {
            connection.close();
        } catch (SQLException | RuntimeException ignored) {
            // the outcome of the operation is known, and the pool replaces a broken connection
        }
    }

    /** Limits the wait for each answer. To be called before another statement, because the limit counts from the beginning of each wait. */
    static void limitWait(Connection connection, Deadline deadline) throws SQLException {
        connection.setNetworkTimeout(Runnable::run, Math.max(1, deadline.remainingMillis()));
    }

    static void execute(Connection connection, String command) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(command);
            StandbyWait.requireCompleted(statement);
        }
    }

    static void abort(Connection connection) {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException | RuntimeException ignored) {
            // the connection is not used any more
        }
    }

    private Optional<BaseConnection> driver() throws SQLException {
        if (driver.isEmpty() && connection.isWrapperFor(BaseConnection.class)) {
            driver = Optional.of(connection.unwrap(BaseConnection.class));
        }
        return driver;
    }

    private void restoreSettings() {
        if (broken || settings.isEmpty()) {
            return;
        }
        try {
            connection.setNetworkTimeout(Runnable::run, settings.get().networkTimeout());
            if (!settings.get().autoCommit()) {
                connection.setAutoCommit(false);
            }
        } catch (SQLException | RuntimeException e) {
            markBroken();
        }
    }

    private void rollBack(Exception cause) {
        try {
            execute(connection, "ROLLBACK");
        } catch (SQLException e) {
            cause.addSuppressed(e);
            markBroken();
        }
    }
}
