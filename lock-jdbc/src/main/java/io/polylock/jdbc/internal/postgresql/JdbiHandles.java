// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import org.jdbi.v3.core.ConnectionFactory;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.argument.ArgumentFactory;
import org.jdbi.v3.core.statement.Query;
import org.jdbi.v3.core.statement.StatementContext;
import org.jdbi.v3.core.statement.StatementCustomizer;

/** Opens handles on borrowed connections. They share one {@link Jdbi} and its caches, which the first handle creates. Thread-safe. */
final class JdbiHandles {

    /** Passes the connection to the factory, because a {@link Jdbi} cannot open a handle on a given one. */
    private static final ThreadLocal<Connection> BORROWED = new ThreadLocal<>();

    private static final Jdbi JDBI = Jdbi.create(new BorrowedConnections()).addCustomizer(new StandbyCheck());

    private static final ArgumentFactory.Preparable TYPED_TEXT = (type, config) -> type.equals(String.class)
            ? Optional.of(text -> (position, statement, context) ->
                    statement.setObject(position, SessionSettings.typed((String) text)))
            : Optional.empty();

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

    /** Creates a query that runs with the {@link SessionSettings}. */
    static Query query(Handle handle, String sql) throws SQLException {
        Connection connection = handle.getConnection();
        return SessionSettings.needsPrefix(connection)
                ? handle.createQuery(SessionSettings.PREFIX + sql)
                        .bind("tableTimeout", SessionSettings.tableTimeout(connection))
                        .registerArgument(TYPED_TEXT)
                        .addCustomizer(new SkipPrefix())
                : handle.createQuery(sql);
    }

    private static final class SkipPrefix implements StatementCustomizer {
        @Override
        public void afterExecution(PreparedStatement statement, StatementContext context) throws SQLException {
            statement.getMoreResults();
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
