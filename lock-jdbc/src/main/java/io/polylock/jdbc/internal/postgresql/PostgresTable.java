// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.table.LockTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Gives the statements of {@link LockSql} and {@link ReadSql} for one table. Each is parsed at its first use. Thread-safe. */
final class PostgresTable {

    private final LockTable table;
    private final ServerCapabilities capabilities;
    private final Map<String, NamedStatement> statements = new ConcurrentHashMap<>();

    PostgresTable(LockTable table, ServerCapabilities capabilities) {
        this.table = table;
        this.capabilities = capabilities;
    }

    ServerCapabilities capabilities() {
        return capabilities;
    }

    /** Returns a statement that needs a table which {@linkplain ServerCapabilities#check can keep locks}. */
    NamedStatement checked(Connection connection, String sql) throws SQLException {
        capabilities.check(connection);
        return statement(sql);
    }

    NamedStatement statement(String sql) {
        return statements.computeIfAbsent(sql, same -> NamedStatement.of(SqlFragments.expand(sql, table)));
    }
}
