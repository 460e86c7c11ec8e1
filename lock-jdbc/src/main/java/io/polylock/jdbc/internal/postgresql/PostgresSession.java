// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.connection.BorrowedConnection;
import io.polylock.jdbc.internal.connection.Node;
import io.polylock.jdbc.internal.connection.RunningStatement;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/** Commands that concern the session of a connection, and no lock. */
final class PostgresSession {

    private static final String BEGIN = "BEGIN ISOLATION LEVEL READ COMMITTED";

    /** The comment tells it from the commits of the application. */
    private static final String COMMIT = "COMMIT /* polylock */";

    private static final String IS_READ_ONLY_SERVER =
            """
            SELECT pg_catalog.pg_is_in_recovery() OR reset_val = 'on'
            FROM pg_catalog.pg_settings WHERE name = 'default_transaction_read_only'
            """;

    private static final String SERVER =
            """
            SELECT pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()),
                   pg_catalog.date_part('epoch', pg_catalog.clock_timestamp()) * 1000000,
                   pg_catalog.current_setting('synchronous_standby_names') <> ''
            """;

    /** The name of a file of the log begins with its timeline. */
    private static final String TIMELINE = "SELECT pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_lsn())";

    private static final String HAS_NOT_WRITTEN = "SELECT pg_catalog.txid_current_if_assigned() IS NULL";

    /** Needs no right, because each role sees its own sessions. */
    private static final String RUNNING =
            """
            SELECT pid, query, pg_catalog.date_part('epoch', pg_catalog.clock_timestamp() - query_start) * 1000000
            FROM pg_catalog.pg_stat_activity WHERE state = 'active' AND datname = pg_catalog.current_database()
            """;

    /** A task in a transaction. */
    interface Task<T> {
        T run() throws SQLException;
    }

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
        return BorrowedConnection.probe(connection, () -> {
            if (isTrue(connection, HAS_NOT_WRITTEN)) {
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
        return isTrue(connection, IS_READ_ONLY_SERVER);
    }

    /** The time of its start tells one server from another. */
    static Node node(Connection connection) throws SQLException {
        Node.Role role = isOnReadOnlyServer(connection) ? Node.Role.FOLLOWER : Node.Role.WRITER;
        long timeline = role == Node.Role.WRITER ? timeline(connection) : 0;
        long asked = System.nanoTime();
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(SERVER)) {
            row.next();
            Node.Clock clock = Node.Clock.read(asked, (long) row.getDouble(2));
            Node.Commits commits = row.getBoolean(3) ? Node.Commits.WITH_REPLICA : Node.Commits.ALONE;
            return new Node(
                    role, commits, row.getString(1), Optional.empty(), "", (long) row.getDouble(1), timeline, clock);
        }
    }

    private static long timeline(Connection connection) {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(TIMELINE)) {
            return row.next() ? Long.parseLong(row.getString(1).substring(0, 8), 16) : 0;
        } catch (SQLException notOffered) {
            return 0; // a broken connection fails again at the next statement
        }
    }

    /** Reads the running statements on a table. Only their ages tell whose they are, because a proxy hides the process id. */
    static List<RunningStatement> runningStatements(Connection connection, String table) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(RUNNING)) {
            List<RunningStatement> running = new ArrayList<>();
            while (rows.next()) {
                Duration age = Duration.of((long) rows.getDouble(3), ChronoUnit.MICROS);
                String text = String.valueOf(rows.getString(2));
                if (text.contains(table) || text.equals(COMMIT)) {
                    running.add(new RunningStatement(rows.getLong(1), age, age));
                }
            }
            return running;
        }
    }

    /** Runs a task in a READ COMMITTED transaction that begins with the settings of some retry strategies. */
    static <T> T inTransaction(BorrowedConnection borrowed, Set<RetryStrategy> strategies, Task<T> task)
            throws SQLException {
        try {
            execute(
                    borrowed.connection(),
                    Stream.concat(Stream.of(BEGIN), strategies.stream().map(RetryStrategy::setting))
                            .filter(command -> !command.isEmpty())
                            .collect(Collectors.joining("; ")));
            T result = task.run();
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

    private static boolean isTrue(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            return row.next() && row.getBoolean(1);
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
