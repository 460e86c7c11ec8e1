// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.table.Holders;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Shows and revokes the locks of a table. Thread-safe.
 *
 * @param ownWaiterId the id of this client in the column {@code waiters}, which is notified last
 */
record PostgresInspection(PostgresTable table, Supplier<String> ownWaiterId) implements Holders {

    @Override
    public Optional<Holder> inspect(Connection connection, LockName name, Deadline deadline) throws SQLException {
        return table.checked(connection, LockSql.INSPECT)
                .execute(connection, Map.of("name", name.value()), RowReader::holder);
    }

    @Override
    public Inspection.Page list(Connection connection, Optional<String> after, int limit, Deadline deadline)
            throws SQLException {
        List<Holder> holders = table.checked(connection, LockSql.LIST)
                .executeForRows(connection, Map.of("after", after.orElse(""), "limit", limit), RowReader::holder);
        return new Inspection.Page(
                holders, holders.stream().skip(limit - 1).findFirst().map(Holder::name));
    }

    @Override
    public Optional<Holder> revoke(Connection connection, LockName name, String ownerHint, Deadline deadline)
            throws SQLException {
        table.capabilities().check(connection);
        Map<String, Object> parameters = Map.of(
                "name", name.value(),
                "ownerHint", ownerHint,
                "releaser", ownWaiterId.get(),
                "lockTimeout", LockSql.lockTimeout(deadline));
        return table.statement(table.capabilities().canNotify() ? LockSql.REVOKE_AND_NOTIFY : LockSql.REVOKE)
                .execute(connection, parameters, RowReader::holder);
    }
}
