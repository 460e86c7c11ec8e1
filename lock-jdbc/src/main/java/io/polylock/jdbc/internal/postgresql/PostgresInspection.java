// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.jdbc.internal.postgresql.sql.RowReader;
import io.polylock.jdbc.internal.table.Holders;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Shows and revokes the locks of a table. Thread-safe.
 */
final class PostgresInspection implements Holders {

    private final PostgresTable table;
    private final Supplier<String> ownWaiterId;

    /**
     * @param ownWaiterId the id of this client in the column {@code waiters}, which is notified last
     */
    PostgresInspection(PostgresTable table, Supplier<String> ownWaiterId) {
        this.table = table;
        this.ownWaiterId = ownWaiterId;
    }

    @Override
    public Optional<Holder> inspect(TimedConnection connection, LockName name) throws SQLException {
        return table.checked(connection, LockSql.INSPECT).row(Map.of("name", name.value()), RowReader::holder);
    }

    @Override
    public Inspection.Page list(TimedConnection connection, Optional<String> after, int limit) throws SQLException {
        List<Holder> holders = table.checked(connection, LockSql.LIST)
                .rows(Map.of("after", after.orElse(""), "limit", limit), RowReader::holder);
        return new Inspection.Page(
                holders, holders.stream().skip(limit - 1).findFirst().map(Holder::name));
    }

    @Override
    public Optional<Holder> revoke(TimedConnection connection, LockName name, String ownerHint) throws SQLException {
        table.check(connection);
        Map<String, Object> parameters = Map.of(
                "name", name.value(),
                "ownerHint", ownerHint,
                "releaser", ownWaiterId.get());
        return table.statement(connection, table.canNotify() ? LockSql.REVOKE_AND_NOTIFY : LockSql.REVOKE)
                .row(parameters, RowReader::holder);
    }
}
