// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;

/**
 * Finds the connections whose queries do not show what other transactions commit. A connection counts before its first
 * query too, because JDBC does not tell whether there was one.
 */
public final class Snapshots {

    private static final Set<String> LOCKING_IF_SERIALIZABLE = Set.of("MySQL", "MariaDB");

    private Snapshots() {}

    /** JDBC does not tell whether a transaction has run a query yet, so the answer is also true before the first one. */
    public static boolean isKeptBy(Connection connection) {
        try {
            if (connection.getAutoCommit()) {
                return false;
            }
            int isolation = connection.getTransactionIsolation();
            return isolation == Connection.TRANSACTION_SERIALIZABLE
                    ? !LOCKING_IF_SERIALIZABLE.contains(connection.getMetaData().getDatabaseProductName())
                    : isolation > Connection.TRANSACTION_READ_COMMITTED;
        } catch (SQLException e) {
            return false; // The method cannot read from this connection either.
        }
    }
}
