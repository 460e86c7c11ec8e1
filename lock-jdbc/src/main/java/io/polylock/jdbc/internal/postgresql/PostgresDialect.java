// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.jdbc.internal.driver.SqlAction;
import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.operation.BorrowedConnection;
import io.polylock.jdbc.internal.operation.Dialect;
import io.polylock.jdbc.internal.operation.PendingOperation;
import io.polylock.jdbc.internal.operation.RunningStatement;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The connections of PostgreSQL. Thread-safe.
 *
 * <p>A statement that the server rolled back is repeated in a transaction, once for each {@link RetryStrategy}: in {@code READ COMMITTED}
 * after a serialization failure or a deadlock, with the role of the login after a missing privilege, and as {@code READ WRITE} in a read-only
 * session. If the server itself is read-only, the connection is closed instead.
 */
final class PostgresDialect implements Dialect {

    /** Needs no privilege, because each role sees its own sessions. */
    private static final String RUNNING = """
            SELECT pid, query, pg_catalog.date_part('epoch', pg_catalog.clock_timestamp() - query_start) * 1000000
            FROM pg_catalog.pg_stat_activity WHERE state = 'active' AND datname = pg_catalog.current_database()
            """;

    private final PostgresErrors errors;
    private final PostgresTable table;

    PostgresDialect(PostgresErrors errors, PostgresTable table) {
        this.errors = errors;
        this.table = table;
    }

    @Override
    public boolean makeIdle(Connection connection) throws SQLException {
        return PostgresSession.makeIdle(connection);
    }

    @Override
    public void ping(Connection connection) throws SQLException {
        PostgresSession.execute(connection, "");
    }

    /** Its timeout is the driver's {@code cancelSignalTimeout}. */
    @Override
    public Optional<SqlAction> cancellation(Connection connection) throws SQLException {
        return PostgresSession.driver(connection).map(driver -> driver.getQueryExecutor()::sendQueryCancel);
    }

    /** Only their ages tell whose they are, because a proxy hides the process id. */
    @Override
    public List<RunningStatement> runningStatements(Connection connection) throws SQLException {
        RowMapper<RunningStatement> reader = row -> {
            Duration age = Duration.of((long) row.getDouble(3), ChronoUnit.MICROS);
            return new RunningStatement(row.getLong(1), String.valueOf(row.getString(2)), age, age);
        };
        return PlainSql.query(connection, RUNNING, reader).stream()
                .filter(running -> running.text().contains(table.name().quoted())
                        || running.text().equals(PostgresSession.COMMIT))
                .toList();
    }

    @Override
    public boolean hasWaitedForRow(SQLException failure) {
        return PostgresErrors.isRowLocked(failure);
    }

    /** Runs an operation as one statement. If the server rolled it back, repeats it in a transaction that avoids the error. */
    @Override
    public <T> T execute(BorrowedConnection borrowed, PendingOperation<T> pending) throws SQLException {
        Set<RetryStrategy> strategies = EnumSet.noneOf(RetryStrategy.class);
        SqlSupplier<T> task = () -> pending.run(borrowed.connection());
        while (true) {
            try {
                return strategies.isEmpty() ? task.get() : PostgresSession.inTransaction(borrowed, strategies, task);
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

    /** A refusal may have its cause in the table or in the privileges of the user, so they are read again. */
    @Override
    public LockBackendException statementFailed(Throwable failure) {
        LockBackendException converted = errors.statementFailed(failure);
        if (converted.outcome() == Outcome.REFUSED) {
            table.forget();
        }
        return converted;
    }

    private boolean canHelp(RetryStrategy strategy, BorrowedConnection borrowed, PendingOperation<?> pending) {
        if (strategy == RetryStrategy.WITHOUT_NOTIFICATION) {
            table.markNotificationQueueFull();
        }
        try {
            new TimedConnection(borrowed.connection(), pending.deadline()).limitWait();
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
