// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.driver.DriverSocket;
import io.polylock.jdbc.internal.driver.DriverValue;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.hosts.Node;
import io.polylock.jdbc.internal.operation.BorrowedConnection;
import io.polylock.jdbc.internal.operation.Dialect;
import io.polylock.jdbc.internal.operation.PendingOperation;
import io.polylock.jdbc.internal.operation.RunningStatement;
import io.polylock.spi.LockClock;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The connections of MySQL and MariaDB. The drivers cannot cancel on a closed connection, so {@link TimedStatements} ends statements before
 * the deadline. Thread-safe.
 */
final class MySqlDialect implements Dialect {

    /** Requests for a row that the cleanup has just deleted can deadlock. */
    private static final int ATTEMPTS = 3;

    private static final List<DriverValue> SESSION = List.of(
            DriverValue.of("com.mysql.cj.MysqlConnection", "getId"),
            DriverValue.of("org.mariadb.jdbc.Connection", "getThreadId"));

    /** Needs no privilege, because each user sees its own sessions. */
    private static final String RUNNING =
            "SELECT ID, TIME, INFO FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND INFO IS NOT NULL";

    private final MySqlErrors errors;
    private final MySqlTable table;
    private final TimedStatements timed;
    private final LockClock clock;

    MySqlDialect(MySqlErrors errors, MySqlTable table, TimedStatements timed, LockClock clock) {
        this.errors = errors;
        this.table = table;
        this.timed = timed;
        this.clock = clock;
    }

    /** Rolls back the transaction of a connection without autocommit, as closing it would. Settings of the session outlast that. */
    @Override
    public boolean makeIdle(Connection connection) throws SQLException {
        return MySqlSession.isIdle(connection)
                || (!connection.getAutoCommit()
                        && TimedConnection.probe(connection, () -> {
                            PlainSql.execute(connection, "ROLLBACK AND NO CHAIN NO RELEASE");
                            return MySqlSession.isIdle(connection);
                        }));
    }

    @Override
    public void ping(Connection connection) throws SQLException {
        PlainSql.execute(connection, "DO 1");
    }

    /** MariaDB's driver would send KILL, which ends the wait for a replica. If it hides its socket, the timeout of that has to do. */
    @Override
    public void abort(Connection connection) {
        DriverSocket.close(connection);
    }

    @Override
    public Optional<Long> session(Connection connection) {
        return DriverValue.read(SESSION, connection, Long.class);
    }

    /** The server compares whole seconds of its clock. */
    @Override
    public List<RunningStatement> runningStatements(Connection connection) throws SQLException {
        RowMapper<RunningStatement> reader = row -> {
            Duration age = Duration.ofSeconds(row.getLong(2));
            return new RunningStatement(row.getLong(1), row.getString(3), age.minusSeconds(1), age.plusSeconds(1));
        };
        return PlainSql.query(connection, RUNNING, reader).stream()
                .filter(running -> running.text().contains(table.name()))
                .toList();
    }

    @Override
    public boolean hasWaitedForRow(SQLException failure) {
        return MySqlErrors.hasWaitedTooLong(failure) || MySqlErrors.isCancellation(failure);
    }

    @Override
    public <T> T execute(BorrowedConnection borrowed, PendingOperation<T> pending) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try {
                return pending.run(borrowed.connection());
            } catch (SQLException e) {
                if (MySqlErrors.needsNewSession(e) || isPausedNode(borrowed, e)) {
                    borrowed.markOutdated();
                }
                if (!MySqlErrors.isConflict(e) || attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /** A node of Galera lets statements wait while it is the source of a backup, and the other nodes go on. */
    private boolean isPausedNode(BorrowedConnection borrowed, SQLException failure) {
        try {
            return timed.isOnGalera()
                    && MySqlErrors.hasWaitedTooLong(failure)
                    && MySqlNode.read(borrowed.connection(), clock).role() != Node.Role.PRIMARY;
        } catch (SQLException e) {
            return true;
        }
    }

    /** A refusal may have its cause in the table, so that is checked again. */
    @Override
    public LockBackendException statementFailed(Throwable failure) {
        LockBackendException converted = errors.statementFailed(failure, table.name());
        if (converted.outcome() == Outcome.REFUSED) {
            table.forgetCheck();
        }
        return converted;
    }
}
