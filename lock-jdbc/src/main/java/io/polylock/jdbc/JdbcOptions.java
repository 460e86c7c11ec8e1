// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.jdbc.internal.table.LockTable;

/**
 * Options of the JDBC backend.
 *
 * @param table the table: {@code schema.table}, or {@code table} for one in {@code public}; of lower-case letters, digits and
 *     underscores; {@code public.polylock} by default. On MySQL and MariaDB the schema is a database, and
 *     {@code public} stands for the database of the connection. Clients exclude each other only if they use the same table
 */
public record JdbcOptions(String table) {

    /** The table {@code public.polylock}. */
    public static final JdbcOptions DEFAULTS = new JdbcOptions("public.polylock");

    /**
     * Checks the name of the table.
     *
     * @throws IllegalArgumentException if the name is invalid; the message says why
     */
    public JdbcOptions {
        LockTable.of(table);
    }

    /**
     * Returns these options with another table.
     *
     * @param newTable {@code schema.table}
     */
    public JdbcOptions withTable(String newTable) {
        return new JdbcOptions(newTable);
    }
}
