// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.NotSentException;
import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.SqlFunction;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.mysql.sql.BoundSql;
import io.polylock.jdbc.internal.operation.Cancellation;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock.Scheduled;
import io.polylock.spi.support.BackendThreads;
import java.math.BigDecimal;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Runs statements so that they end on the server before their client gives up. A statement that waits for a row does not notice a closed
 * connection, and would be applied later. Thread-safe.
 *
 * <ol>
 *   <li>MariaDB ends the statement itself, by a limit in a comment that MySQL ignores. The limit does not apply to the commit. Nothing is
 *       cancelled there: KILL ends the wait for a semi-synchronous replica, and the server then reports success, also for the commits of
 *       other sessions in the same group.
 *   <li>MySQL has no such limit for writes. So the driver cancels a statement that has used three quarters of its time. The connection
 *       is then closed, because the cancel request could otherwise end its next statement. A commit goes on waiting for its replica.
 * </ol>
 */
final class TimedStatements {

    /** The limit is rounded down to this many bits, so that a driver that prepares statements on the server sees few texts. */
    private static final int LIMIT_BITS = 3;

    private final SqlErrors errors;
    private final BackendThreads threads;
    private volatile boolean cancels;
    private volatile boolean onGalera;

    /**
     * The reply to a write.
     *
     * @param count of found rows, or of changed rows if the driver has {@code useAffectedRows}
     * @param key the last argument of {@code LAST_INSERT_ID}, or 0
     */
    record Reply(int count, long key) {}

    TimedStatements(SqlErrors errors, BackendThreads threads) {
        this.threads = threads;
        this.errors = errors;
    }

    /** To be called when the server is known to ignore the limit in the comment. */
    void cancelLateStatements() {
        cancels = true;
    }

    /** Lets a node of Galera apply the commits of the others before each statement, which could otherwise read old rows. */
    void markGalera() {
        onGalera = true;
    }

    boolean isOnGalera() {
        return onGalera;
    }

    Reply update(TimedConnection connection, BoundSql sql) throws SQLException {
        return update(connection, sql, connection.deadline());
    }

    /** Ends a wait on the server at an earlier time than the wait for the reply. */
    Reply update(TimedConnection connection, BoundSql sql, Deadline onServer) throws SQLException {
        return run(connection, sql, onServer, statement -> {
            int count = statement.executeUpdate();
            try (ResultSet keys = statement.getGeneratedKeys()) {
                return new Reply(count, keys.next() ? keys.getLong(1) : 0);
            }
        });
    }

    <T> List<T> query(TimedConnection connection, BoundSql sql, RowMapper<T> mapper) throws SQLException {
        return run(connection, sql, connection.deadline(), statement -> mapper.readAll(statement.executeQuery()));
    }

    private <T> T run(
            TimedConnection connection, BoundSql sql, Deadline onServer, SqlFunction<PreparedStatement, T> execution)
            throws SQLException {
        if (connection.deadline().hasPassed()) {
            throw errors.deadlinePassed();
        }
        try (PreparedStatement statement = prepare(connection, limitOfMariaDb(onServer) + sql.text())) {
            int index = 0;
            for (Object value : sql.values()) {
                statement.setObject(++index, value);
            }
            // Connector/J hides a timeout while it prepares, although it closes its socket
            if (connection.deadline().hasPassed()) {
                LentConnection.abort(connection.jdbc());
            }
            if (onServer.hasPassed()) { // a cancel request would arrive before the statement
                throw errors.deadlinePassed();
            }
            if (!cancels) {
                return execution.apply(statement);
            }
            Statement ofDriver = unwrap(statement);
            AtomicBoolean isOver = new AtomicBoolean();
            Deadline cancel = Deadline.in(Duration.ofNanos(onServer.remainingNanos() / 4 * 3));
            Optional<Scheduled> timeout = threads.atDeadline(cancel, () -> {
                if (!isOver.getAndSet(true)) {
                    var _ = Cancellation.start(threads, ofDriver::cancel);
                }
            });
            try {
                return execution.apply(statement);
            } finally {
                timeout.ifPresent(Scheduled::cancel);
                if (isOver.getAndSet(true)) {
                    LentConnection.abort(connection.jdbc());
                }
            }
        }
    }

    private static PreparedStatement prepare(TimedConnection connection, String text) throws NotSentException {
        try {
            connection.limitWait();
            return connection.jdbc().prepareStatement(text, Statement.RETURN_GENERATED_KEYS);
        } catch (SQLException e) {
            throw new NotSentException(e);
        }
    }

    /** Removes the wrappers of a pool and of Connector/J for several hosts. The second would cancel only after the execution. */
    private static Statement unwrap(Statement statement) {
        try {
            return statement.unwrap(Statement.class).unwrap(Statement.class);
        } catch (SQLException hidden) {
            return statement;
        }
    }

    /** Ends a statement after 56 to 70 % of its time. Safe updates would refuse a batch renewal. */
    private String limitOfMariaDb(Deadline deadline) {
        long millis = Math.max(1, deadline.remainingMillis() * 7L / 10);
        long step = Math.max(1, Long.highestOneBit(millis) >> (LIMIT_BITS - 1));
        return "/*M! SET STATEMENT " + (onGalera ? "wsrep_sync_wait = 7, " : "")
                + "sql_safe_updates = 0, max_statement_time = " + BigDecimal.valueOf(millis / step * step, 3)
                + " FOR */ ";
    }
}
