// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.jdbc.internal.table.NamedParameters;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A statement with named parameters on a connection. No statement of the backend uses Jdbi; only {@code FencedTransactions} does. Jdbi parses
 * and maps each execution anew, so an uncontended lock would take several times as long, and loading its 500 classes takes longer than
 * connecting.
 *
 * @param waitEnd the end of the wait for a locked row, which gives the parameter {@code lockTimeout}
 */
record NamedStatement(Connection connection, Parsed parsed, Deadline waitEnd) {

    /** How long one locked row may delay the other locks of a statement. Longer than an operation on a lock keeps its row locked. */
    static final Duration BRIEF_WAIT = Duration.ofMillis(100);

    /** The text of a statement, which is parsed once. */
    record Parsed(NamedParameters plain, String prefixed) {

        static Parsed of(String sql) {
            NamedParameters plain = NamedParameters.of(sql);
            return new Parsed(plain, SessionSettings.PREFIX + plain.text());
        }
    }

    NamedStatement waitingUntil(Deadline end) {
        return new NamedStatement(connection, parsed, end);
    }

    /** For a statement with several locks. */
    NamedStatement waitingBriefly() {
        return waitingUntil(waitEnd.share(4, Duration.ZERO).within(BRIEF_WAIT));
    }

    /** Executes the statement and returns its row. Empty if it has none. */
    <T> Optional<T> row(Map<String, ?> values, RowMapper<T> reader) throws SQLException {
        List<T> rows = rows(values, reader);
        return rows.isEmpty() ? Optional.empty() : Optional.of(rows.getFirst());
    }

    /** Executes the statement and returns its rows by their column {@code subject}. */
    <T> Map<String, T> bySubject(Map<String, ?> values, RowMapper<T> reader) throws SQLException {
        return rows(values, row -> Map.entry(row.getString("subject"), reader.read(row))).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    <T> List<T> rows(Map<String, ?> values, RowMapper<T> reader) throws SQLException {
        boolean prefixed = SessionSettings.needsPrefix(connection);
        try (PreparedStatement statement =
                connection.prepareStatement(prefixed ? parsed.prefixed : parsed.plain.text())) {
            int index = 0;
            if (prefixed) {
                statement.setObject(++index, SessionSettings.typed(SessionSettings.tableTimeout(connection)));
            }
            for (String parameter : parsed.plain.names()) {
                Object value = parameter.equals("lockTimeout") ? LockSql.lockTimeout(waitEnd) : values.get(parameter);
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
