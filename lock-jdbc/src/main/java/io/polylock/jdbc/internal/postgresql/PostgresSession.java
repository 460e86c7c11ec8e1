// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.hosts.Node;
import io.polylock.jdbc.internal.operation.BorrowedConnection;
import io.polylock.spi.LockClock;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/** Commands that concern the session of a connection, and no lock. */
final class PostgresSession {

    private static final String BEGIN = "BEGIN ISOLATION LEVEL READ COMMITTED";

    /** The comment tells it from the commits of the application. */
    static final String COMMIT = "COMMIT /* polylock */";

    private static final String IS_READ_ONLY_SERVER = """
            SELECT pg_catalog.pg_is_in_recovery() OR reset_val = 'on'
            FROM pg_catalog.pg_settings WHERE name = 'default_transaction_read_only'
            """;

    private static final String SERVER = """
            SELECT pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()),
                   pg_catalog.date_part('epoch', pg_catalog.clock_timestamp()) * 1000000,
                   pg_catalog.current_setting('synchronous_standby_names') <> ''
            """;

    /** The name of a file of the log begins with its timeline. */
    private static final String TIMELINE = "SELECT pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_lsn())";

    private static final String HAS_NOT_WRITTEN = "SELECT pg_catalog.txid_current_if_assigned() IS NULL";

    private PostgresSession() {}

    /**
     * Commits the transaction of a connection without autocommit, unless it has written or failed. A rollback would undo the settings that
     * the pool has made in it, such as the schema. Returns whether no transaction is open then.
     */
    static boolean makeIdle(Connection connection) throws SQLException {
        TransactionState state =
                driver(connection).map(BaseConnection::getTransactionState).orElse(TransactionState.IDLE);
        if (state != TransactionState.OPEN || connection.getAutoCommit()) {
            return state == TransactionState.IDLE;
        }
        return TimedConnection.probe(connection, () -> {
            if (PlainSql.isTrue(connection, HAS_NOT_WRITTEN)) {
                connection.commit();
            }
            return isIdle(connection);
        });
    }

    /** Whether no transaction is open. Sends nothing. */
    static boolean isIdle(Connection connection) throws SQLException {
        return driver(connection)
                .filter(driver -> driver.getTransactionState() != TransactionState.IDLE)
                .isEmpty();
    }

    /** Empty if the connection belongs to another driver for PostgreSQL. */
    static Optional<BaseConnection> driver(Connection connection) throws SQLException {
        return connection.isWrapperFor(BaseConnection.class)
                ? Optional.of(connection.unwrap(BaseConnection.class))
                : Optional.empty();
    }

    /** Whether the server is a standby, or read-only by the configuration of the server, the database or the user. */
    static boolean isOnReadOnlyServer(Connection connection) throws SQLException {
        return PlainSql.isTrue(connection, IS_READ_ONLY_SERVER);
    }

    /** The time of its start tells one server from another. */
    static Node node(Connection connection, LockClock client) throws SQLException {
        boolean isReadOnly = PlainSql.queryIfOffered(connection, IS_READ_ONLY_SERVER, row -> row.getBoolean(1))
                .contains(true);
        Node.Role role = isReadOnly ? Node.Role.FOLLOWER : Node.Role.PRIMARY;
        long timeline = role == Node.Role.PRIMARY ? timeline(connection) : 0;
        long asked = client.nanoTime();
        RowMapper<Node> node = row -> {
            Node.Clock clock = Node.Clock.between(asked, (long) row.getDouble(2), client.nanoTime());
            Node.Commits commits = row.getBoolean(3) ? Node.Commits.WITH_REPLICA : Node.Commits.ALONE;
            return new Node(
                    role, commits, row.getString(1), Optional.empty(), "", (long) row.getDouble(1), timeline, clock);
        };
        return PlainSql.queryIfOffered(connection, SERVER, node).stream()
                .findAny()
                .orElseGet(() -> Node.unknown(role, timeline));
    }

    private static long timeline(Connection connection) throws SQLException {
        return PlainSql.queryIfOffered(
                        connection,
                        TIMELINE,
                        row -> Long.parseLong(row.getString(1).substring(0, 8), 16))
                .stream()
                .findAny()
                .orElse(0L);
    }

    /**
     * The id of the server process. Empty if a proxy that may change the process is between: then the id that the connection got when it
     * was opened is not the id that the process reports.
     */
    static Optional<Integer> process(Connection connection) throws SQLException {
        int idAtOpening = connection.unwrap(PGConnection.class).getBackendPID();
        return PlainSql.query(connection, "SELECT pg_catalog.pg_backend_pid()", row -> row.getInt(1)).stream()
                .filter(id -> id == idAtOpening)
                .findAny();
    }

    /** Runs a task in a READ COMMITTED transaction that begins with the settings of some retry strategies. */
    static <T> T inTransaction(BorrowedConnection borrowed, Set<RetryStrategy> strategies, SqlSupplier<T> task)
            throws SQLException {
        try {
            execute(
                    borrowed.connection(),
                    Stream.concat(Stream.of(BEGIN), strategies.stream().map(RetryStrategy::setting))
                            .filter(command -> !command.isEmpty())
                            .collect(Collectors.joining("; ")));
            T result = task.get();
            execute(borrowed.connection(), COMMIT);
            return result;
        } catch (SQLException | RuntimeException e) {
            rollBack(borrowed, e);
            throw e;
        }
    }

    static void execute(Connection connection, String command) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(command);
            StandbyWait.requireCompleted(statement);
        }
    }

    private static void rollBack(BorrowedConnection borrowed, Exception cause) {
        try {
            execute(borrowed.connection(), "ROLLBACK");
        } catch (SQLException e) {
            cause.addSuppressed(e);
            borrowed.markBroken();
        }
    }
}
