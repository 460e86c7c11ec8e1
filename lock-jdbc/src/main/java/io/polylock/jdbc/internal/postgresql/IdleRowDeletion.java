// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.jdbc.internal.table.IdleRowCleanup;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** A step of the cleanup, in one statement. Thread-safe. */
final class IdleRowDeletion implements IdleRowCleanup.Step {

    private static final int BATCH = 1_000;

    private final PostgresTable table;

    IdleRowDeletion(PostgresTable table) {
        this.table = table;
    }

    @Override
    public IdleRowCleanup.Batch deleteAfter(TimedConnection connection, String after, Duration unusedFor)
            throws SQLException {
        Map<String, Object> parameters =
                Map.of("after", after, "limit", BATCH, "retention", TimeUnit.MICROSECONDS.convert(unusedFor));
        return table.statement(connection, LockSql.DELETE_IDLE)
                .row(parameters, IdleRowDeletion::batch)
                .orElseThrow();
    }

    private static IdleRowCleanup.Batch batch(ResultSet row) throws SQLException {
        return new IdleRowCleanup.Batch(
                row.getInt("read") == BATCH ? Optional.of(row.getString("last")) : Optional.empty(),
                row.getInt("deleted"));
    }
}
