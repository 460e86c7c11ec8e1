// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import io.polylock.engine.internal.support.Causes;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.regex.Pattern;

/** Runs statements without parameters, within the timeout that the connection has. */
public final class PlainSql {

    /** The SQL states of a missing feature, privilege or setting, of a syntax error, and the general one of MySQL. */
    private static final Pattern NOT_OFFERED = Pattern.compile("(0A|42|55|XX)...|HY000");

    /** MariaDB's driver has replaced a broken connection. */
    private static final String RECONNECTED = "25S03";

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

    /**
     * Runs a query of a check. Returns no row if the server or a proxy rejects it, because a check that cannot run must not cost a lock.
     * It bypasses the pool, which would close the connection at some SQL states.
     */
    public static <T> List<T> queryIfOffered(Connection connection, String sql, RowMapper<T> reader)
            throws SQLException {
        Connection driver = LentConnection.ofDriver(connection);
        for (int attempt = 1; ; attempt++) {
            try {
                return query(driver, sql, reader);
            } catch (SQLException e) {
                if (driver.isClosed() || Causes.of(e).has(IOException.class) || RECONNECTED.equals(e.getSQLState())) {
                    throw e;
                }
                // Any other error, such as a cancellation, counts only if it occurs again.
                if (attempt > 1
                        || NOT_OFFERED.matcher(String.valueOf(e.getSQLState())).matches()) {
                    return List.of();
                }
            }
        }
    }
}
