// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;

/**
 * Runs statements on a connection of the application, and changes no setting of its session. The driver cancels a statement at the
 * deadline, which JDBC rounds up to whole seconds.
 */
public record FenceConnection(Connection jdbc, Deadline deadline) {

    /** Returns a list for SQL. */
    static String repeated(String element, List<?> forEach) {
        return String.join(", ", Collections.nCopies(forEach.size(), element));
    }

    /** Returns the rows of the statement, or none if it has no result. */
    <T> List<T> query(String sql, List<?> parameters, RowMapper<T> mapper) throws SQLException {
        try (PreparedStatement statement = jdbc.prepareStatement(sql)) {
            statement.setQueryTimeout(Math.max(1, (int) Math.ceil(deadline.remainingMillis() / 1000.0)));
            for (int i = 0; i < parameters.size(); i++) {
                statement.setObject(i + 1, parameters.get(i));
            }
            return statement.execute() ? mapper.readAll(statement.getResultSet()) : List.of();
        }
    }

    void update(String sql, List<?> parameters) throws SQLException {
        query(sql, parameters, row -> true);
    }
}
