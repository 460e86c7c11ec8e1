// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import static io.polylock.jdbc.internal.fence.FenceConnection.repeated;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.jdbc.internal.table.SchemaFile;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.List;
import java.util.Set;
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
            "SELECT name, token, %s FROM polylock_fence FORCE INDEX (PRIMARY) WHERE name IN (%s)";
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
    private static final String LOCATION = "CONCAT_WS(' ', @@hostname, @@port, RIGHT(UUID(), 12), HEX(DATABASE()))";

    private static final String IS_OPEN =
            "SELECT " + LOCATION + " FROM information_schema.PROCESSLIST WHERE ID = ? AND COMMAND <> 'Killed'";

    @Override
    public List<Stored> claim(FenceConnection connection, List<Row> rows) throws SQLException {
        insertOrUpdate(connection, rows, RAISE);
        return connection.query(
                READ_CURRENT.formatted(LOCATION + ", CONNECTION_ID()", repeated("?", rows)),
                bytes(rows.stream().map(Row::name)),
                row -> new Stored(nameOf(row), row.getLong(2), new Holder(row.getString(3), row.getLong(4))));
    }

    /** Locks the rows without changing them, because a transaction sees its own changes in place of its snapshot. */
    @Override
    public boolean findsStaleSnapshot(FenceConnection connection, List<Row> rows) throws SQLException {
        insertOrUpdate(connection, rows, "token = token");
        return !versions(connection, rows, READ_SNAPSHOT).equals(versions(connection, rows, READ_CURRENT));
    }

    @Override
    public boolean isOpen(FenceConnection connection, Holder holder) throws SQLException {
        return connection
                .query(IS_OPEN, List.of(holder.id()), row -> row.getString(1))
                .contains(holder.location());
    }

    private static void insertOrUpdate(FenceConnection connection, List<Row> rows, String update) throws SQLException {
        connection.update(
                INSERT.formatted(repeated("(?, ?, UNIX_TIMESTAMP() + ?)", rows), update),
                rows.stream()
                        .flatMap(row -> Stream.of(row.name().getBytes(UTF_8), row.token(), row.keepSeconds()))
                        .toList());
    }

    private static Set<List<?>> versions(FenceConnection connection, List<Row> rows, String query) throws SQLException {
        return Set.copyOf(connection.query(
                query.formatted("claims", repeated("?", rows)),
                bytes(rows.stream().map(Row::name)),
                row -> List.of(nameOf(row), row.getLong(2), row.getLong(3))));
    }

    private static String nameOf(ResultSet row) throws SQLException {
        return new String(row.getBytes(1), UTF_8);
    }

    @Override
    public List<String> idleAfter(FenceConnection connection, String name) throws SQLException {
        return connection.query(IDLE, bytes(Stream.of(name)), MySqlFenceTable::nameOf);
    }

    @Override
    public void deleteIdle(FenceConnection connection, List<String> names) throws SQLException {
        connection.update(DELETE.formatted(repeated("?", names), BATCH), bytes(names.stream()));
    }

    private static List<byte[]> bytes(Stream<String> names) {
        return names.map(name -> name.getBytes(UTF_8)).toList();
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
