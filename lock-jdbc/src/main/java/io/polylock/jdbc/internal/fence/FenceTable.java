// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.table.SchemaFile;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/** The table {@code polylock_fence} in one database product. Statements lock the rows in the order of their lists. Immutable. */
public interface FenceTable {

    /** The most rows of one statement. MariaDB turns a list of 1,000 values into a subquery, which may lock other rows. */
    int BATCH = 500;

    /**
     * What a lease writes into the row of its lock.
     *
     * @param keepSeconds the time for which the cleanup leaves the row
     */
    record Claim(String name, long token, long keepSeconds) {}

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

    /** Locks the rows, raises their tokens, and returns the tokens that they have then. Creates missing rows. */
    Map<String, Long> claim(TimedConnection connection, List<Claim> claims) throws SQLException;

    /** Returns false if the snapshot of the transaction lacks a claim of one of the rows, and {@link #claim} would not fail for that. */
    boolean isSnapshotCurrent(TimedConnection connection, List<Claim> claims) throws SQLException;

    /** Returns the next names whose time is over, without locking their rows. */
    List<String> idleAfter(TimedConnection connection, String name) throws SQLException;

    /** Deletes those of the rows that are still idle and not locked, in one statement that waits for no row. */
    void deleteIdle(TimedConnection connection, List<String> names) throws SQLException;

    /** Returns a text that is equal on two connections only if they use the same table. */
    String location(TimedConnection connection) throws SQLException;

    Failure failureOf(SQLException failure);

    SchemaFile schemaFile();
}
