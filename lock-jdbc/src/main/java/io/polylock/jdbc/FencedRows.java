// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.table.LockTable;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Refuses writes to rows of the application by a holder whose lease has ended, even if it has not noticed that. Each row stores the
 * largest fencing token that has claimed it, in a column {@code bigint NOT NULL DEFAULT 0}. The claim must be the first statement of
 * the transaction that writes: it locks the row until the end of the transaction, and so protects all its writes. The rows may be in
 * another database than the locks: PostgreSQL, or MySQL or MariaDB with a transactional engine. Thread-safe.
 *
 * <p>Source: <a href="https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html">How to do distributed
 * locking</a>, on fencing.
 */
public final class FencedRows {

    private static final Pattern COLUMN = Pattern.compile("[a-z_][a-z0-9_]{0,62}");

    private final Statements postgres;
    private final Statements mySql;

    /** The result of a claim. */
    public enum Result {
        /** The row is locked and stores the token: the transaction may write. */
        CLAIMED,
        /** A lease with a larger token has claimed the row: the transaction must be rolled back. */
        OUTDATED,
        /** There is no such row. */
        ABSENT
    }

    private record Statements(String claim, String find) {

        static Statements of(String table, String key, String token) {
            return new Statements(
                    "UPDATE %1$s SET %3$s = ? WHERE %2$s = ? AND %3$s <= ?".formatted(table, key, token),
                    "SELECT %3$s FROM %1$s WHERE %2$s = ?".formatted(table, key, token));
        }
    }

    private FencedRows(LockTable table, String key, String token) {
        this.postgres = Statements.of(table.quoted(), '"' + key + '"', '"' + token + '"');
        Statements plain = Statements.of(
                table.otherSchema().map(database -> '`' + database + "`.").orElse("") + '`' + table.name() + '`',
                '`' + key + '`',
                '`' + token + '`');
        // a read without a lock would show the row as it was at the beginning of the transaction
        this.mySql = new Statements(plain.claim(), plain.find() + " FOR UPDATE");
    }

    /**
     * Names the table and its columns.
     *
     * @param table {@code schema.table}, or a table in {@code public}, on MySQL and MariaDB in the current database;
     *     lower-case letters, digits and underscores
     * @param key the column that identifies a row, such as {@code id}
     * @param token the column that stores the token, such as {@code fencing_token}
     * @throws IllegalArgumentException if a name is invalid; the message says which
     */
    public static FencedRows of(String table, String key, String token) {
        return new FencedRows(LockTable.of(table), column(key), column(token));
    }

    /**
     * Claims a row for the lease with this token. The same lease may claim it again.
     *
     * @param connection in a transaction that then writes; the application ends it
     * @param key the value that identifies the row
     * @param token the fencing token of the lease, positive
     * @throws IllegalArgumentException if the token is not positive; nothing was sent
     * @throws IllegalStateException if the connection is in autocommit mode, so that the claim would protect nothing; nothing was sent
     * @throws SQLException as the driver throws it; the transaction must be rolled back
     */
    public Result claim(Connection connection, Object key, long token) throws SQLException {
        Objects.requireNonNull(key, "key");
        if (token <= 0) {
            throw new IllegalArgumentException("a fencing token must be positive but was " + token);
        }
        if (connection.getAutoCommit()) {
            throw new IllegalStateException(
                    "a row must be claimed in the transaction that writes, but the connection is in"
                            + " autocommit mode");
        }
        boolean isMySql = Product.ofName(connection.getMetaData().getDatabaseProductName())
                .equals(Optional.of(Product.MYSQL));
        Statements statements = isMySql ? mySql : postgres;
        try (PreparedStatement statement = connection.prepareStatement(statements.claim())) {
            statement.setLong(1, token);
            statement.setObject(2, key);
            statement.setLong(3, token);
            if (statement.executeUpdate() > 0) {
                return Result.CLAIMED;
            }
        }
        try (PreparedStatement statement = connection.prepareStatement(statements.find())) {
            statement.setObject(1, key);
            try (ResultSet row = statement.executeQuery()) {
                if (!row.next()) {
                    return Result.ABSENT;
                }
                // with useAffectedRows, MySQL does not count a row that had this token already
                return isMySql && row.getLong(1) == token ? Result.CLAIMED : Result.OUTDATED;
            }
        }
    }

    private static String column(String name) {
        if (!COLUMN.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the name of a column must consist of a to z, 0 to 9 and '_' and have at most 63 characters, but was '"
                            + name + "'");
        }
        return name;
    }
}
