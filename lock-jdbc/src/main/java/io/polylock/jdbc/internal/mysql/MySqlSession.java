// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.internal.connection.BorrowedConnection;
import io.polylock.jdbc.internal.connection.DriverValue;
import io.polylock.jdbc.internal.connection.RunningStatement;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Commands that concern the session of a connection, and no lock.
 *
 * <p>Whether a transaction is open is read from the flags of the driver. After a validation or an error the server may have to be asked,
 * which costs one round trip. If a wrapper hides the driver, each request costs two.
 */
final class MySqlSession {

    /** The longest wait of the own pool's sessions for a row or a table, and the least that the server permits. */
    static final Duration LOCK_WAIT = Duration.ofSeconds(1);

    private static final int TRANSACTION_IN_PROGRESS = 1568;

    private static final List<DriverValue> ID = List.of(
            DriverValue.of("com.mysql.cj.MysqlConnection", "getId"),
            DriverValue.of("org.mariadb.jdbc.Connection", "getThreadId"));

    /** Needs no right, because each user sees its own sessions. */
    private static final String RUNNING =
            "SELECT ID, TIME, INFO FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND INFO IS NOT NULL";

    private MySqlSession() {}

    /** Rolls back the transaction of a connection without autocommit, as closing it would. Settings of the session outlast that. */
    static boolean makeIdle(Connection connection) throws SQLException {
        return isIdle(connection)
                || (!connection.getAutoCommit()
                        && BorrowedConnection.probe(connection, () -> {
                            execute(connection, "ROLLBACK AND NO CHAIN NO RELEASE");
                            return isIdle(connection);
                        }));
    }

    /** Whether no transaction is open, and the driver knows the autocommit mode of the session. */
    static boolean isIdle(Connection connection) throws SQLException {
        int flags = ServerStatus.of(connection).orElse(0);
        // Connector/J forgets the flags at a ping of the pool, and MariaDB's driver assumes a transaction after each
        // error
        if (flags == 0 || (flags & ServerStatus.IN_TRANSACTION) != 0) {
            flags = BorrowedConnection.probe(connection, () -> askServer(connection));
        }
        return (flags & ServerStatus.IN_TRANSACTION) == 0
                && ((flags & ServerStatus.AUTOCOMMIT) != 0 || !connection.getAutoCommit());
    }

    /** Sets {@link #LOCK_WAIT}. Only for the backend's own pool. */
    static void setUp(Connection opened) throws SQLException {
        execute(
                opened,
                "SET SESSION autocommit = 1, SESSION innodb_lock_wait_timeout = 1, SESSION lock_wait_timeout = 1");
    }

    /** Empty if the pool hides the driver. */
    static OptionalLong id(Connection connection) {
        return DriverValue.read(ID, connection, Long.class)
                .map(OptionalLong::of)
                .orElse(OptionalLong.empty());
    }

    /** Reads the statements of other sessions that name a table. The server compares whole seconds of its clock. */
    static List<RunningStatement> runningStatements(Connection connection, String table) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(RUNNING)) {
            List<RunningStatement> running = new ArrayList<>();
            while (rows.next()) {
                Duration age = Duration.ofSeconds(rows.getLong(2));
                if (rows.getString(3).contains(table)) {
                    running.add(new RunningStatement(rows.getLong(1), age.minusSeconds(1), age.plusSeconds(1)));
                }
            }
            return running;
        }
    }

    static void execute(Connection connection, String command) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(command);
        }
    }

    /** Costs one round trip, or two if the flags are hidden. */
    private static int askServer(Connection connection) throws SQLException {
        boolean autocommit;
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT @@autocommit")) {
            autocommit = row.next() && row.getBoolean(1);
        }
        OptionalInt status = ServerStatus.of(connection);
        return status.isPresent()
                ? status.getAsInt()
                : transactionFlag(connection) | (autocommit ? ServerStatus.AUTOCOMMIT : 0);
    }

    /** MySQL has no variable for an open transaction, but refuses SET TRANSACTION in one. */
    private static int transactionFlag(Connection connection) throws SQLException {
        try {
            execute(connection, "SET TRANSACTION READ WRITE");
            return 0;
        } catch (SQLException e) {
            if (e.getErrorCode() == TRANSACTION_IN_PROGRESS) {
                return ServerStatus.IN_TRANSACTION;
            }
            throw e;
        }
    }
}
