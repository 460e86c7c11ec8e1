// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Objects;
import org.jdbi.v3.core.ConnectionFactory;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.statement.StatementContext;
import org.jdbi.v3.core.statement.StatementCustomizer;

/** Opens handles on borrowed connections. They share one {@link Jdbi} and its caches, which the first handle creates. Thread-safe. */
final class JdbiHandles {

    /** Passes the connection to the factory, because a {@link Jdbi} cannot open a handle on a given one. */
    private static final ThreadLocal<Connection> BORROWED = new ThreadLocal<>();

    private static final Jdbi JDBI = Jdbi.create(new BorrowedConnections()).addCustomizer(new StandbyCheck());

    private JdbiHandles() {}

    /** Closing the handle leaves the connection open. */
    static Handle open(Connection connection) {
        BORROWED.set(connection);
        try {
            return JDBI.open();
        } finally {
            BORROWED.remove();
        }
    }

    private static final class BorrowedConnections implements ConnectionFactory {
        @Override
        public Connection openConnection() {
            return Objects.requireNonNull(BORROWED.get());
        }

        @Override
        public void closeConnection(Connection connection) {}
    }

    private static final class StandbyCheck implements StatementCustomizer {
        @Override
        public void afterExecution(PreparedStatement statement, StatementContext context) throws SQLException {
            StandbyWait.requireCompleted(statement);
        }
    }
}
