// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.SqlAction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** What the handling of connections needs to know about a database. Implementations are thread-safe. */
public interface Dialect {

    /**
     * Returns whether a statement would be committed by itself, because in an open transaction a lock would stay invisible to others. First
     * ends a transaction that a pool without autocommit has begun for its own statements. Commits no write to a table of the database.
     */
    boolean makeIdle(Connection connection) throws SQLException;

    /** Sends a request that changes nothing. */
    void ping(Connection connection) throws SQLException;

    /**
     * Returns a request that cancels the running statement of a connection, also after the connection is closed. Empty if the
     * dialect's statements end by a timeout on the server.
     */
    default Optional<SqlAction> cancellation(Connection connection) throws SQLException {
        return Optional.empty();
    }

    /** Breaks a connection on which another thread may wait for an answer. Must not end the wait of a commit for a replica. */
    default void abort(Connection connection) {
        LentConnection.abort(connection);
    }

    /** The number of the session on the server, without a request. Empty if it is unknown. */
    default Optional<Long> session(Connection connection) {
        return Optional.empty();
    }

    /** Reads the statements on the lock table that other sessions of this user are running. */
    List<RunningStatement> runningStatements(Connection connection) throws SQLException;

    /** Whether a statement has failed because it waited for a row or the table. */
    boolean hasWaitedForRow(SQLException failure);

    /** Runs an operation, and repeats it if the server has rolled it back and another attempt can help. */
    <T> T execute(BorrowedConnection borrowed, PendingOperation<T> pending) throws SQLException;

    /** Converts a failure after a statement was sent. The outcome is unknown unless the server has rolled the statement back. */
    LockBackendException statementFailed(Throwable failure);
}
