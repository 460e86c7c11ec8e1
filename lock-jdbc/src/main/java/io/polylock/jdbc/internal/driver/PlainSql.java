// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** Runs statements without parameters, within the time limit that the connection has. */
public final class PlainSql {

    private PlainSql() {}

    public static void execute(Connection connection, String command) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(command);
        }
    }

    public static <T> List<T> query(Connection connection, String query, RowMapper<T> mapper) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return mapper.readAll(statement.executeQuery(query));
        }
    }

    /** Whether the first column is true. False without a row. */
    public static boolean isTrue(Connection connection, String query) throws SQLException {
        return query(connection, query, row -> row.getBoolean(1)).contains(true);
    }
}
