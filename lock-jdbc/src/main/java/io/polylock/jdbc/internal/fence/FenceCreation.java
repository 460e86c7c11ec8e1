// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** Creates the table of a fence. */
public record FenceCreation(FenceName name) {

    private static final Duration TIME_LIMIT = Duration.ofSeconds(30);

    /** Runs in autocommit mode, because a failed statement would end a transaction of PostgreSQL. */
    public void run(SqlSupplier<Connection> connections) {
        try (Connection connection = connections.get()) {
            boolean hadAutoCommit = connection.getAutoCommit();
            connection.setAutoCommit(true);
            try {
                create(FenceTable.of(connection, name), connection);
            } finally {
                connection.setAutoCommit(hadAutoCommit);
            }
        } catch (SQLException e) {
            throw new LockBackendException(Outcome.UNKNOWN, "the creation of " + name + " got no connection", e);
        }
    }

    /** Sends no CREATE if there is a table, because even IF NOT EXISTS needs the privilege to create one. */
    private void create(FenceTable table, Connection connection) throws SQLException {
        try {
            if (!exists(table, connection)) {
                timed(connection).update(table.schemaFile().statement(table.quoted()), List.of());
            }
        } catch (SQLException e) {
            // Another process may have created it, and a read-only database needs none.
            if (!exists(table, connection) && !table.isReadOnly(timed(connection))) {
                throw new LockBackendException(
                        Outcome.REFUSED,
                        name + " could not be created (SQLState " + e.getSQLState() + "); run io/polylock/jdbc/"
                                + table.schemaFile().file() + " in a migration",
                        e);
            }
        }
    }

    private static boolean exists(FenceTable table, Connection connection) {
        try {
            timed(connection).query("SELECT 1 FROM " + table.quoted() + " WHERE 1 = 0", List.of(), _ -> true);
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    private static FenceConnection timed(Connection connection) {
        return new FenceConnection(connection, Deadline.in(TIME_LIMIT));
    }
}
