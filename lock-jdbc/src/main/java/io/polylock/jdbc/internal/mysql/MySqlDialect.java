// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.connection.BorrowedConnection;
import io.polylock.jdbc.internal.connection.Cancellation;
import io.polylock.jdbc.internal.connection.ConnectionErrors;
import io.polylock.jdbc.internal.connection.Dialect;
import io.polylock.jdbc.internal.connection.PendingOperation;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** The connections of MySQL and MariaDB. Thread-safe. */
record MySqlDialect(MySqlErrors mySqlErrors, MySqlTable table) implements Dialect {

    /** Requests for a row that the cleanup has just deleted can deadlock. */
    private static final int ATTEMPTS = 3;

    @Override
    public ConnectionErrors errors() {
        return mySqlErrors.general();
    }

    @Override
    public boolean isIdle(Connection connection) throws SQLException {
        return MySqlSession.isIdle(connection);
    }

    @Override
    public void ping(Connection connection) throws SQLException {
        MySqlSession.execute(connection, "DO 1");
    }

    /** The drivers cannot cancel on a closed connection, so {@link TimedStatements} does it before the deadline. */
    @Override
    public Optional<Cancellation.Request> cancellation(Connection connection) {
        return Optional.empty();
    }

    @Override
    public <T> T execute(BorrowedConnection borrowed, PendingOperation<T> pending) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try {
                return pending.operation().run(borrowed.connection(), pending.deadline());
            } catch (SQLException e) {
                if (MySqlErrors.needsNewSession(e)) {
                    borrowed.markOutdated();
                }
                if (!MySqlErrors.isConflict(e) || attempt == ATTEMPTS) {
                    throw e;
                }
            }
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
