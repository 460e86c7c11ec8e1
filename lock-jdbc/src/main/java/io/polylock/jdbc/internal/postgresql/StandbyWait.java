// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import org.postgresql.util.PSQLWarning;

/** The wait of a commit for a synchronous standby. */
final class StandbyWait {

    /** The function of the server that waits. Unlike its warning, the name is not translated. */
    private static final String ROUTINE = "SyncRepWaitForLSN";

    /** The SQL state "transaction resolution unknown". */
    static final String CANCELLED = "08007";

    private StandbyWait() {}

    /**
     * Checks a statement that has committed. If the wait was cancelled, the server reports success with a warning, although a failover
     * may lose the commit.
     */
    static void requireCompleted(Statement committed) throws SQLException {
        for (SQLWarning each = committed.getWarnings(); each != null; each = each.getNextWarning()) {
            if (each instanceof PSQLWarning warning
                    && ROUTINE.equals(warning.getServerErrorMessage().getRoutine())) {
                throw new SQLException("the wait for a synchronous standby was cancelled", CANCELLED);
            }
        }
    }
}
