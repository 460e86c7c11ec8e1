// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.connection.BorrowedConnection;
import io.polylock.jdbc.internal.connection.Cancellation;
import io.polylock.jdbc.internal.connection.ConnectionErrors;
import io.polylock.jdbc.internal.connection.Dialect;
import io.polylock.jdbc.internal.connection.PendingOperation;
import io.polylock.jdbc.internal.connection.RunningStatement;
import io.polylock.jdbc.internal.table.LockTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The connections of PostgreSQL. Thread-safe.
 *
 * <p>A statement that the server rolled back is repeated in a transaction, once for each {@link RetryStrategy}: in {@code READ COMMITTED}
 * after a serialization failure or a deadlock, with the role of the login after a missing right, and as {@code READ WRITE} in a read-only
 * session. If the server itself is read-only, the connection is closed instead.
 */
record PostgresDialect(PostgresErrors postgresErrors, ServerCapabilities capabilities, LockTable table)
        implements Dialect {

    @Override
    public ConnectionErrors errors() {
        return postgresErrors.general();
    }

    @Override
    public boolean makeIdle(Connection connection) throws SQLException {
        return PostgresSession.makeIdle(connection);
    }

    @Override
    public void ping(Connection connection) throws SQLException {
        PostgresSession.execute(connection, "");
    }

    /** Its time limit is the driver's {@code cancelSignalTimeout}. */
    @Override
    public Optional<Cancellation.Request> cancellation(Connection connection) throws SQLException {
        return PostgresSession.driver(connection).map(driver -> driver.getQueryExecutor()::sendQueryCancel);
    }

    @Override
    public List<RunningStatement> runningStatements(Connection connection) throws SQLException {
        return PostgresSession.runningStatements(connection, table.quoted());
    }

    @Override
    public boolean hasWaitedForRow(SQLException failure) {
        return PostgresErrors.isRowLocked(failure);
    }

    /** Runs an operation as one statement. If the server rolled it back, repeats it in a transaction that avoids the error. */
    @Override
    public <T> T execute(BorrowedConnection borrowed, PendingOperation<T> pending) throws SQLException {
        Set<RetryStrategy> strategies = EnumSet.noneOf(RetryStrategy.class);
        PostgresSession.Task<T> task = () -> pending.operation().run(borrowed.connection(), pending.deadline());
        while (true) {
            try {
                return strategies.isEmpty() ? task.run() : PostgresSession.inTransaction(borrowed, strategies, task);
            } catch (SQLException e) {
                Optional<RetryStrategy> strategy = RetryStrategy.after(e);
                if (pending.deadline().hasPassed()
                        || strategy.isEmpty()
                        || !strategies.add(strategy.get())
                        || !canHelp(strategy.get(), borrowed, pending)) {
                    throw e;
                }
            }
        }
    }

    /** A refusal may have its cause in the table or in the rights of the user, so they are read again. */
    @Override
    public LockBackendException statementFailed(Throwable failure) {
        LockBackendException converted = postgresErrors.statementFailed(failure);
        if (converted.outcome() == Outcome.REFUSED) {
            capabilities.forget();
        }
        return converted;
    }

    private boolean canHelp(RetryStrategy strategy, BorrowedConnection borrowed, PendingOperation<?> pending) {
        if (strategy == RetryStrategy.WITHOUT_NOTIFICATION) {
            capabilities.markNotificationQueueFull();
        }
        try {
            BorrowedConnection.limitWait(borrowed.connection(), pending.deadline());
            if (strategy == RetryStrategy.READ_WRITE && PostgresSession.isOnReadOnlyServer(borrowed.connection())) {
                borrowed.markOutdated();
                return false;
            }
            return true;
        } catch (SQLException e) {
            borrowed.abandonStatement(pending.permit());
            return false;
        }
    }
}
