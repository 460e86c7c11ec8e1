// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.table.NamedParameters;
import io.polylock.jdbc.internal.table.RowMapper;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A statement with named parameters that is parsed once. The operations of each lease use it in place of Jdbi, which parses and maps each
 * execution anew, so that an uncontended lock would take several times as long. All that the first lock of a process needs uses it too,
 * because loading the 500 classes of Jdbi takes longer than connecting. Immutable.
 */
final class NamedStatement {

    private static final String PREFIX =
            NamedParameters.of(SessionSettings.PREFIX).text();

    private final String text;
    private final String prefixedText;
    private final List<String> parameters;

    private NamedStatement(NamedParameters statement) {
        this.text = statement.text();
        this.prefixedText = PREFIX + text;
        this.parameters = statement.names();
    }

    static NamedStatement of(String sql) {
        return new NamedStatement(NamedParameters.of(sql));
    }

    /** Executes the statement and returns its row. Empty if it has none. */
    <T> Optional<T> execute(Connection connection, Map<String, Object> values, RowMapper<T> reader)
            throws SQLException {
        List<T> rows = executeForRows(connection, values, reader);
        return rows.isEmpty() ? Optional.empty() : Optional.of(rows.get(0));
    }

    /** Executes the statement and returns its rows by their column {@code subject}. */
    <T> Map<String, T> executeBySubject(Connection connection, Map<String, Object> values, RowMapper<T> reader)
            throws SQLException {
        return executeForRows(connection, values, row -> Map.entry(row.getString("subject"), reader.read(row))).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    <T> List<T> executeForRows(Connection connection, Map<String, Object> values, RowMapper<T> reader)
            throws SQLException {
        boolean prefixed = SessionSettings.needsPrefix(connection);
        try (PreparedStatement statement = connection.prepareStatement(prefixed ? prefixedText : text)) {
            int index = 0;
            if (prefixed) {
                statement.setObject(++index, SessionSettings.typed(SessionSettings.tableTimeout(connection)));
            }
            for (String parameter : parameters) {
                Object value = values.get(parameter);
                statement.setObject(
                        ++index, prefixed && value instanceof String string ? SessionSettings.typed(string) : value);
            }
            statement.execute();
            StandbyWait.requireCompleted(statement);
            if (prefixed) {
                statement.getMoreResults();
            }
            return reader.readAll(statement.getResultSet());
        }
    }
}
