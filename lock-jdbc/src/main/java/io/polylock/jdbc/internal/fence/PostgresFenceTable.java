// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import static io.polylock.jdbc.internal.fence.FenceConnection.repeated;

import io.polylock.jdbc.internal.table.SchemaFile;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;

/** The fence on PostgreSQL. The server itself refuses to update a row that has changed after the snapshot of the transaction. */
final class PostgresFenceTable implements FenceTable {

    private static final String LOCATION =
            "concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(), to_regclass('polylock_fence')::oid)";

    /** The last column is xmin in 64 bits. After a savepoint it names a subtransaction, which a rollback to that savepoint ends. */
    private static final String CLAIM =
            """
            INSERT INTO polylock_fence AS fence (name, token, keep_until) VALUES %s
            ON CONFLICT (name) DO UPDATE
            SET token = greatest(fence.token, excluded.token), keep_until = greatest(fence.keep_until, excluded.keep_until)
            RETURNING name, token, %s, txid_current() + ((xmin::text::bigint - txid_current()) & 4294967295)""";

    private static final String IS_OPEN =
            "SELECT CASE WHEN " + LOCATION + " = ? THEN (SELECT txid_status(?) = 'in progress') END";

    private static final String IDLE =
            "SELECT name FROM polylock_fence WHERE name > ? AND keep_until < now() ORDER BY name LIMIT " + BATCH;

    /**
     * Keeps a row while the snapshot of a user lacks its last claim, because that transaction could insert the row again without a conflict.
     * Autovacuum has no user.
     */
    private static final String DELETE =
            """
            DELETE FROM polylock_fence WHERE name = ANY (ARRAY (
                SELECT name FROM polylock_fence
                WHERE name IN (%s) AND keep_until < now()
                  AND age(xmin) > (SELECT max(age(backend_xmin)) FROM pg_stat_activity
                                   WHERE datname = current_database() AND usesysid IS NOT NULL)
                FOR UPDATE SKIP LOCKED))""";

    @Override
    public List<Stored> claim(FenceConnection connection, List<Row> rows) throws SQLException {
        return connection.query(
                CLAIM.formatted(repeated("(?, ?, clock_timestamp() + make_interval(secs => ?))", rows), LOCATION),
                rows.stream()
                        .flatMap(row -> Stream.of(row.name(), row.token(), row.keepSeconds()))
                        .toList(),
                row -> new Stored(row.getString(1), row.getLong(2), new Holder(row.getString(3), row.getLong(4))));
    }

    @Override
    public boolean isOpen(FenceConnection connection, Holder holder) throws SQLException {
        return connection
                .query(IS_OPEN, List.of(holder.location(), holder.id()), row -> row.getBoolean(1))
                .get(0);
    }

    @Override
    public List<String> idleAfter(FenceConnection connection, String name) throws SQLException {
        return connection.query(IDLE, List.of(name), row -> row.getString(1));
    }

    @Override
    public void deleteIdle(FenceConnection connection, List<String> names) throws SQLException {
        connection.update(DELETE.formatted(repeated("?", names)), names);
    }

    @Override
    public Failure failureOf(SQLException failure) {
        return switch (String.valueOf(failure.getSQLState())) {
            case "40001" -> Failure.STALE_SNAPSHOT;
            case "57014", "55P03", "40P01" -> Failure.BUSY_ROW; // cancelled, lock_timeout, deadlock
            case "42P01" -> Failure.MISSING_TABLE;
            default -> Failure.OTHER;
        };
    }

    @Override
    public SchemaFile schemaFile() {
        return new SchemaFile("polylock-fence.sql", "polylock_fence");
    }
}
