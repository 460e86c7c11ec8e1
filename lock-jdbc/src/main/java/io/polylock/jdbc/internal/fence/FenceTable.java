// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.table.SchemaFile;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** The table {@code polylock_fence} in one database product. Statements lock the rows in the order of their lists. Immutable. */
public interface FenceTable {

    /** The most rows of one statement. MariaDB turns a list of 1,000 values into a subquery, which may lock other rows. */
    int BATCH = 500;

    /**
     * What a lease writes into the row of its lock.
     *
     * @param keepSeconds the time for which the cleanup leaves the row
     */
    record Row(String name, long token, long keepSeconds) {}

    /** A row after a claim. */
    record Stored(String name, long token, Holder holder) {}

    /**
     * The transaction that has locked a row.
     *
     * @param location equal on two connections only if they use the same table
     * @param id of the transaction, or of its session
     */
    record Holder(String location, long id) {}

    /** The meaning of a failed statement. */
    enum Failure {
        STALE_SNAPSHOT,
        BUSY_ROW,
        MISSING_TABLE,
        OTHER
    }

    /** Throws {@link LockBackendException} if the database is another product. */
    static FenceTable of(Connection connection) throws SQLException {
        Product product = Product.of(connection)
                .orElseThrow(() -> new LockBackendException(
                        Outcome.REFUSED,
                        "the fence needs PostgreSQL, MySQL or MariaDB, but the database is another product;"
                                + " compare the fencing token in each write instead"));
        return product == Product.POSTGRESQL ? new PostgresFenceTable() : new MySqlFenceTable();
    }

    /** Locks the rows and raises their tokens. Creates missing rows. */
    List<Stored> claim(FenceConnection connection, List<Row> rows) throws SQLException;

    /** Locks the rows and compares them with the snapshot of the transaction, unless {@link #claim} fails by itself on a stale one. */
    default boolean findsStaleSnapshot(FenceConnection connection, List<Row> rows) throws SQLException {
        return false;
    }

    /** Returns whether the holder uses the table of this connection, and has not ended. */
    boolean isOpen(FenceConnection connection, Holder holder) throws SQLException;

    /** Returns the next names whose time is over, without locking their rows. */
    List<String> idleAfter(FenceConnection connection, String name) throws SQLException;

    /** Deletes those of the rows that are still idle and not locked, in one statement that waits for no row. */
    void deleteIdle(FenceConnection connection, List<String> names) throws SQLException;

    Failure failureOf(SQLException failure);

    SchemaFile schemaFile();
}
