// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.mysql.sql.BoundSql;
import io.polylock.jdbc.internal.mysql.sql.LockRow;
import io.polylock.jdbc.internal.mysql.sql.MySqlStatements;
import io.polylock.jdbc.internal.table.Holders;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Shows and revokes the locks of a table. A read that finds a group is repeated with the column {@code readers}, which a table without
 * groups need not have. Thread-safe.
 */
final class MySqlInspection implements Holders {

    private final MySqlTable table;
    private final TimedStatements timed;

    MySqlInspection(MySqlTable table, TimedStatements timed) {
        this.table = table;
        this.timed = timed;
    }

    @Override
    public Optional<Holder> inspect(TimedConnection connection, LockName name) throws SQLException {
        return lease(connection, name).map(LockRow::holder);
    }

    /** The position of a page has one character for each byte of a name, because a name of another program may be no UTF-8. */
    @Override
    public Inspection.Page list(TimedConnection connection, Optional<String> after, int limit) throws SQLException {
        List<Map.Entry<String, LockRow>> rows = page(connection, after, limit, LockRow.Columns.OF_LEASE);
        if (rows.stream().anyMatch(row -> row.getValue().isGroup())) {
            rows = page(connection, after, limit, LockRow.Columns.WITH_READERS);
        }
        return new Inspection.Page(
                rows.stream().map(row -> row.getValue().holder()).toList(),
                rows.stream().skip(limit - 1).findFirst().map(Map.Entry::getKey));
    }

    /** Reads the lease and ends exactly that one. If another has replaced it meanwhile, it begins again, until the deadline. */
    @Override
    public Optional<Holder> revoke(TimedConnection connection, LockName name, String ownerHint) throws SQLException {
        MySqlStatements statements = table.statements(connection);
        while (true) {
            Optional<LockRow> lease =
                    lease(connection, name).filter(row -> row.owner().startsWith(ownerHint));
            if (lease.isEmpty()
                    || timed.update(connection, statements.revoke(lease.get())).count() > 0) {
                return lease.map(LockRow::holder);
            }
        }
    }

    private Optional<LockRow> lease(TimedConnection connection, LockName name) throws SQLException {
        Optional<LockRow> lease = table.lease(connection, name, LockRow.Columns.OF_LEASE);
        return lease.filter(LockRow::isGroup).isPresent()
                ? table.lease(connection, name, LockRow.Columns.WITH_READERS)
                : lease;
    }

    private List<Map.Entry<String, LockRow>> page(
            TimedConnection connection, Optional<String> after, int limit, LockRow.Columns columns)
            throws SQLException {
        BoundSql query = table.statements(connection).heldRows(after.orElse("").getBytes(ISO_8859_1), limit, columns);
        return timed.query(
                connection, query, row -> Map.entry(new String(row.getBytes(1), ISO_8859_1), LockRow.read(row)));
    }
}
