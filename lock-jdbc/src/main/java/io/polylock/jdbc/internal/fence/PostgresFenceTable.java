// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import static io.polylock.jdbc.internal.fence.TimedConnection.repeated;

import io.polylock.jdbc.internal.table.SchemaFile;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The fence on PostgreSQL. The server itself refuses to update a row that has changed after the snapshot of the transaction. */
final class PostgresFenceTable implements FenceTable {

    private static final String CLAIM =
            """
            INSERT INTO polylock_fence AS fence (name, token, keep_until) VALUES %s
            ON CONFLICT (name) DO UPDATE
            SET token = greatest(fence.token, excluded.token), keep_until = greatest(fence.keep_until, excluded.keep_until)
            RETURNING name, token""";

    private static final String IDLE =
            "SELECT name FROM polylock_fence WHERE name > ? AND keep_until < now() ORDER BY name LIMIT " + BATCH;

    /** Keeps a row while any snapshot lacks its last claim, because that transaction could insert the row again without a conflict. */
    private static final String DELETE =
            """
            DELETE FROM polylock_fence WHERE name = ANY (ARRAY (
                SELECT name FROM polylock_fence
                WHERE name IN (%s) AND keep_until < now()
                  AND age(xmin) > (SELECT max(age(backend_xmin)) FROM pg_stat_activity WHERE datname = current_database())
                FOR UPDATE SKIP LOCKED))""";

    private static final String LOCATION =
            "SELECT concat_ws(' ', extract(epoch FROM pg_postmaster_start_time()), current_database(), 'polylock_fence'::regclass::oid)";

    @Override
    public Map<String, Long> claim(TimedConnection connection, List<Claim> claims) throws SQLException {
        return connection
                .query(
                        CLAIM.formatted(repeated("(?, ?, clock_timestamp() + make_interval(secs => ?))", claims)),
                        claims.stream()
                                .flatMap(claim -> Stream.of(claim.name(), claim.token(), claim.keepSeconds()))
                                .toList(),
                        row -> Map.entry(row.getString(1), row.getLong(2)))
                .stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    @Override
    public boolean isSnapshotCurrent(TimedConnection connection, List<Claim> claims) {
        return true;
    }

    @Override
    public List<String> idleAfter(TimedConnection connection, String name) throws SQLException {
        return connection.query(IDLE, List.of(name), row -> row.getString(1));
    }

    @Override
    public void deleteIdle(TimedConnection connection, List<String> names) throws SQLException {
        connection.update(DELETE.formatted(repeated("?", names)), names);
    }

    @Override
    public String location(TimedConnection connection) throws SQLException {
        return connection.query(LOCATION, List.of(), row -> row.getString(1)).get(0);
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
