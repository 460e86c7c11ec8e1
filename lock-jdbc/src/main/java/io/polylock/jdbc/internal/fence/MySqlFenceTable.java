// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import static io.polylock.jdbc.internal.fence.TimedConnection.repeated;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.jdbc.internal.table.SchemaFile;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The fence on MySQL and MariaDB, which update the current row whatever the snapshot shows. Statements name the index, because a scan of a
 * small table would wait for the rows of other locks.
 */
final class MySqlFenceTable implements FenceTable {

    private static final String INSERT =
            "INSERT INTO polylock_fence (name, token, keep_until) VALUES %s ON DUPLICATE KEY UPDATE %s";
    private static final String RAISE =
            "token = GREATEST(token, VALUES(token)), keep_until = GREATEST(keep_until, VALUES(keep_until)), claims = claims + 1";

    private static final String READ_SNAPSHOT =
            "SELECT name, token, claims FROM polylock_fence FORCE INDEX (PRIMARY) WHERE name IN (%s)";
    private static final String READ_CURRENT = READ_SNAPSHOT + " FOR UPDATE";

    private static final String IDLE =
            "SELECT name FROM polylock_fence WHERE name > ? AND keep_until < UNIX_TIMESTAMP() ORDER BY name LIMIT "
                    + BATCH;

    /** The limit makes the server run the inner query by itself. */
    private static final String DELETE =
            """
            DELETE fence FROM (
                SELECT name FROM polylock_fence FORCE INDEX (PRIMARY)
                WHERE name IN (%s) AND keep_until < UNIX_TIMESTAMP() LIMIT %s FOR UPDATE SKIP LOCKED
            ) AS idle STRAIGHT_JOIN polylock_fence AS fence FORCE INDEX (PRIMARY) ON fence.name = idle.name""";

    /** The end of a UUID is the hardware address of the server, or a number that is drawn at its start. */
    private static final String LOCATION =
            "SELECT CONCAT_WS(' ', @@hostname, @@port, RIGHT(UUID(), 12), HEX(DATABASE()))";

    private record Row(String name, long token, long claims) {}

    @Override
    public Map<String, Long> claim(TimedConnection connection, List<Claim> claims) throws SQLException {
        insertOrUpdate(connection, claims, RAISE);
        return read(connection, claims, READ_CURRENT).stream().collect(Collectors.toMap(Row::name, Row::token));
    }

    /** Locks the rows without changing them, because a transaction sees its own changes in place of its snapshot. */
    @Override
    public boolean isSnapshotCurrent(TimedConnection connection, List<Claim> claims) throws SQLException {
        insertOrUpdate(connection, claims, "token = token");
        return read(connection, claims, READ_SNAPSHOT).equals(read(connection, claims, READ_CURRENT));
    }

    private static void insertOrUpdate(TimedConnection connection, List<Claim> claims, String update)
            throws SQLException {
        connection.update(
                INSERT.formatted(repeated("(?, ?, UNIX_TIMESTAMP() + ?)", claims), update),
                claims.stream()
                        .flatMap(claim -> Stream.of(claim.name().getBytes(UTF_8), claim.token(), claim.keepSeconds()))
                        .toList());
    }

    private static Set<Row> read(TimedConnection connection, List<Claim> claims, String query) throws SQLException {
        return Set.copyOf(connection.query(
                query.formatted(repeated("?", claims)),
                bytes(claims.stream().map(Claim::name)),
                row -> new Row(new String(row.getBytes(1), UTF_8), row.getLong(2), row.getLong(3))));
    }

    @Override
    public List<String> idleAfter(TimedConnection connection, String name) throws SQLException {
        return connection.query(IDLE, bytes(Stream.of(name)), row -> new String(row.getBytes(1), UTF_8));
    }

    @Override
    public void deleteIdle(TimedConnection connection, List<String> names) throws SQLException {
        connection.update(DELETE.formatted(repeated("?", names), BATCH), bytes(names.stream()));
    }

    private static List<byte[]> bytes(Stream<String> names) {
        return names.map(name -> name.getBytes(UTF_8)).toList();
    }

    @Override
    public String location(TimedConnection connection) throws SQLException {
        return connection.query(LOCATION, List.of(), row -> row.getString(1)).get(0);
    }

    @Override
    public Failure failureOf(SQLException failure) {
        return switch (failure.getErrorCode()) {
            case 1020 -> Failure.STALE_SNAPSHOT; // innodb_snapshot_isolation of MariaDB
            case 1205, 1213, 1317, 1969 -> Failure.BUSY_ROW; // lock timeout, deadlock, cancelled, statement timeout
            case 1146 -> Failure.MISSING_TABLE;
            default -> failure instanceof SQLTimeoutException ? Failure.BUSY_ROW : Failure.OTHER;
        };
    }

    @Override
    public SchemaFile schemaFile() {
        return new SchemaFile("polylock-fence-mysql.sql", "polylock_fence");
    }
}
