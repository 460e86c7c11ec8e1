// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.connection.BorrowedConnection;
import io.polylock.jdbc.internal.connection.Cancellation;
import io.polylock.jdbc.internal.connection.ConnectionErrors;
import io.polylock.jdbc.internal.connection.Dialect;
import io.polylock.jdbc.internal.connection.DriverSocket;
import io.polylock.jdbc.internal.connection.Node;
import io.polylock.jdbc.internal.connection.PendingOperation;
import io.polylock.jdbc.internal.connection.RunningStatement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The connections of MySQL and MariaDB. Thread-safe. */
record MySqlDialect(MySqlErrors mySqlErrors, MySqlTable table) implements Dialect {

    /** Requests for a row that the cleanup has just deleted can deadlock. */
    private static final int ATTEMPTS = 3;

    @Override
    public ConnectionErrors errors() {
        return mySqlErrors.general();
    }

    @Override
    public boolean makeIdle(Connection connection) throws SQLException {
        return MySqlSession.makeIdle(connection);
    }

    @Override
    public void ping(Connection connection) throws SQLException {
        MySqlSession.execute(connection, "DO 1");
    }

    /** The drivers cannot cancel on a closed connection, so {@link TimedStatements} ends statements before the deadline. */
    @Override
    public Optional<Cancellation.Request> cancellation(Connection connection) {
        return Optional.empty();
    }

    /** MariaDB's driver would send KILL, which ends the wait for a replica. If it hides its socket, the timeout of that has to do. */
    @Override
    public void abort(Connection connection) {
        DriverSocket.close(connection);
    }

    @Override
    public OptionalLong session(Connection connection) {
        return MySqlSession.id(connection);
    }

    @Override
    public List<RunningStatement> runningStatements(Connection connection) throws SQLException {
        return MySqlSession.runningStatements(connection, table.name());
    }

    @Override
    public boolean hasWaitedForRow(SQLException failure) {
        return MySqlErrors.hasWaitedForRow(failure);
    }

    @Override
    public int mostSharedRequests() {
        return SharedWrites.MOST_ROWS;
    }

    @Override
    public <T> T execute(BorrowedConnection borrowed, PendingOperation<T> pending) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try {
                return pending.operation().run(borrowed.connection(), pending.deadline());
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
            return table.isOnGalera()
                    && MySqlErrors.hasWaitedTooLong(failure)
                    && MySqlNode.read(borrowed.connection()).role() != Node.Role.WRITER;
        } catch (SQLException e) {
            return true;
        }
    }

    /** A refusal may have its cause in the table, so that is checked again. */
    @Override
    public LockBackendException statementFailed(Throwable failure) {
        LockBackendException converted = mySqlErrors.statementFailed(failure, table.name());
        if (converted.outcome() == Outcome.REFUSED) {
            table.forgetCheck();
        }
        return converted;
    }
}
