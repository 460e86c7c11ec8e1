// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.NotSentException;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.jdbc.internal.postgresql.sql.ReadSql;
import io.polylock.jdbc.internal.postgresql.sql.SqlFragments;
import io.polylock.jdbc.internal.table.LockTable;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives the statements for one table, and checks whether its locks are safe and releases can be notified. These properties are read before
 * the first operation, and again after the server refused one. Thread-safe.
 */
final class PostgresTable {

    /** A full notification queue stays full until the session that blocks it ends its transaction. */
    private static final Duration QUEUE_FULL_PERIOD = Duration.ofSeconds(10);

    private static final String READ = """
            SELECT (SELECT pg_catalog.format('%I.%I', nspname, relname)
                    FROM (SELECT root.oid UNION SELECT relid FROM pg_catalog.pg_partition_tree(root.oid)
                          UNION SELECT refobjid FROM pg_catalog.pg_depend JOIN pg_catalog.pg_rewrite AS rule ON rule.oid = objid
                          WHERE ev_class = root.oid AND classid = rule.tableoid AND refclassid = root.tableoid) AS part (id)
                    JOIN pg_catalog.pg_class AS each ON each.oid = id
                    JOIN pg_catalog.pg_namespace AS its ON its.oid = relnamespace
                    WHERE each.relkind <> 'p' AND each.relpersistence <> 'p' ORDER BY 1 LIMIT 1) AS unlogged,
                   pg_catalog.has_function_privilege(
                     'pg_catalog.pg_notify(pg_catalog.text, pg_catalog.text)', 'EXECUTE')
                   AND pg_catalog.has_function_privilege('pg_catalog.pg_advisory_lock(bigint)', 'EXECUTE')
                   AND pg_catalog.has_function_privilege('pg_catalog.pg_advisory_unlock(bigint)', 'EXECUTE')
                   AND pg_catalog.has_function_privilege(
                     'pg_catalog.pg_try_advisory_xact_lock_shared(bigint)', 'EXECUTE') AS may_notify,
                   (SELECT atttypmod - 4 FROM pg_catalog.pg_attribute
                    WHERE attrelid = root.oid AND attname = 'owner' AND atttypmod > 0) AS owner_length
            FROM pg_catalog.pg_class AS root WHERE root.oid = pg_catalog.to_regclass(:table)
            """;

    private final LockTable table;
    private final SqlErrors errors;
    private final ExpiringFlag notificationQueueFull = new ExpiringFlag();
    private final Map<String, NamedStatement.Parsed> statements = new ConcurrentHashMap<>();
    private volatile Optional<Properties> known = Optional.empty();

    /**
     * The answer of the server.
     *
     * @param unlogged the table, a partition of it or the table of its view, that is empty after a crash
     * @param mayNotify whether the user has the privileges that release signals need
     * @param ownerLength the limit of the column {@code owner}, or 0 if it has none
     */
    private record Properties(Optional<String> unlogged, boolean mayNotify, int ownerLength) {

        static Properties read(ResultSet row) throws SQLException {
            return new Properties(
                    Optional.ofNullable(row.getString("unlogged")),
                    row.getBoolean("may_notify"),
                    row.getInt("owner_length"));
        }

        boolean lacksRoomForReaders() {
            return ownerLength > 0 && ownerLength < ReadSql.LONGEST_OWNER;
        }
    }

    PostgresTable(LockTable table, SqlErrors errors) {
        this.table = table;
        this.errors = errors;
    }

    LockTable name() {
        return table;
    }

    /** Returns a statement of {@link LockSql} or {@link ReadSql}, which is parsed at its first use. */
    NamedStatement statement(TimedConnection connection, String sql) {
        var parsed = statements.computeIfAbsent(sql, same -> NamedStatement.Parsed.of(SqlFragments.expand(sql, table)));
        return new NamedStatement(connection.jdbc(), parsed, connection.deadline());
    }

    /** Returns a statement that needs a table which {@linkplain #check can keep locks}. */
    NamedStatement checked(TimedConnection connection, String sql) throws SQLException {
        check(connection);
        return statement(connection, sql);
    }

    /**
     * Reads the properties unless they are known.
     *
     * @throws LockBackendException if the table, or a partition of it, is UNLOGGED. A missing table passes, because the statement that
     *     follows reports it
     */
    void check(TimedConnection connection) throws SQLException {
        if (known.isEmpty()) {
            refresh(connection);
        }
    }

    /**
     * As {@link #check}, and refuses a column {@code owner} that cannot hold a full group. The first reader is refused, because a failure
     * of the fifth would show only under load.
     */
    void checkForReaders(TimedConnection connection) throws SQLException {
        if (known.map(Properties::lacksRoomForReaders).orElse(true)
                && refresh(connection).filter(Properties::lacksRoomForReaders).isPresent()) {
            throw errors.refused("has a column owner in table " + table
                    + " that is too short for readers; drop any view on it, then this corrects it:\nALTER TABLE "
                    + table.quoted() + " ALTER owner TYPE text");
        }
    }

    /** Whether the user has the privileges that release signals need. True until the properties are known. */
    boolean mayNotify() {
        return known.map(Properties::mayNotify).orElse(true);
    }

    /** Whether a notification can be sent now. A statement that tries it when it cannot fails, and with it the release. */
    boolean canNotify() {
        return mayNotify() && !notificationQueueFull.isSet();
    }

    void markNotificationQueueFull() {
        notificationQueueFull.setFor(QUEUE_FULL_PERIOD);
    }

    void forget() {
        known = Optional.empty();
    }

    private Optional<Properties> refresh(TimedConnection connection) throws SQLException {
        Optional<Properties> found = read(connection);
        found.flatMap(Properties::unlogged).ifPresent(relation -> {
            throw errors.refused("would lose all locks in a crash, because table " + relation
                    + " is UNLOGGED; this corrects it: ALTER TABLE " + relation + " SET LOGGED");
        });
        known = found;
        return found;
    }

    /** Empty also if the server cannot run the query. It bypasses the pool, which would close the connection at some SQL states. */
    private Optional<Properties> read(TimedConnection connection) throws SQLException {
        Connection driver = LentConnection.ofDriver(connection.jdbc());
        try {
            return statement(new TimedConnection(driver, connection.deadline()), READ)
                    .row(Map.of("table", table.quoted()), Properties::read);
        } catch (SQLException e) {
            if (!driver.isClosed()
                    && PostgresSession.isIdle(driver)
                    && !PostgresErrors.isRowLocked(e)
                    && !connection.deadline().hasPassed()) {
                return Optional.empty();
            }
            throw new NotSentException(e);
        }
    }
}
