// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.mysql.sql.LockRow;
import io.polylock.jdbc.internal.mysql.sql.MySqlStatements;
import io.polylock.jdbc.internal.table.IdleRowCleanup;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A step of the cleanup. It finds the idle rows by a read that locks nothing, and deletes those that are not locked. Thread-safe. */
final class MySqlRowDeletion implements IdleRowCleanup.Step {

    /** MariaDB turns a list of 1,000 values into a subquery, which may lock other rows. */
    private static final int BATCH = 500;

    private final MySqlTable table;
    private final TimedStatements timed;

    MySqlRowDeletion(MySqlTable table, TimedStatements timed) {
        this.table = table;
        this.timed = timed;
    }

    @Override
    public IdleRowCleanup.Batch deleteAfter(TimedConnection connection, String after, Duration unusedFor)
            throws SQLException {
        MySqlStatements statements = table.statements(connection);
        List<Map.Entry<String, Boolean>> rows = timed.query(
                connection,
                statements.idleness(after, unusedFor, BATCH),
                row -> Map.entry(LockRow.text(row, 1), row.getBoolean(2)));
        List<String> idle =
                rows.stream().filter(Map.Entry::getValue).map(Map.Entry::getKey).toList();
        Set<String> unlocked = idle.isEmpty() ? Set.of() : table.unlocked(connection, idle);
        return new IdleRowCleanup.Batch(
                rows.stream().skip(BATCH - 1).findFirst().map(Map.Entry::getKey),
                unlocked.isEmpty()
                        ? 0
                        : timed.update(connection, statements.deleteIdle(unlocked, unusedFor))
                                .count());
    }
}
