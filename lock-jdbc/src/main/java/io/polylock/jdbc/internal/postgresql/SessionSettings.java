// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.driver.ConnectionProxy;
import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.postgresql.PGConnection;
import org.postgresql.jdbc.PreferQueryMode;
import org.postgresql.util.PGobject;

/**
 * The settings that must apply before the server parses and plans a statement. Sessions of the backend's own pool start with them.
 * In a session that the application or a proxy shares, a {@linkplain #PREFIX prefix} sets them for one statement.
 *
 * <ul>
 *   <li>{@code lock_timeout}: each statement sets its own, but only after it has locked the table, and a migration may keep the table
 *       locked. Shorter than the timeout of a request, by default 2 s, so that the request fails with the outcome "not applied".
 *   <li>{@code enable_seqscan}: the server keeps the plans of statements. If it made them when the table had only a few rows, it would read
 *       the whole table for each lock, until autovacuum has analyzed the table again.
 *   <li>{@code jit}: up to PostgreSQL 17, {@code enable_seqscan = off} adds a very high cost to a scan that cannot be avoided, and the
 *       server would compile that statement.
 * </ul>
 */
final class SessionSettings {

    /**
     * Precedes a statement and has a result of its own. The driver sends both in one round trip, and the server runs them in one
     * transaction. Its parameter is {@link #tableTimeout}.
     */
    static final String PREFIX = """
            SELECT pg_catalog.set_config('lock_timeout', ?, true), pg_catalog.set_config('enable_seqscan', 'off', true),
                   pg_catalog.set_config('jit', 'off', true);
            """;

    /** The connections whose sessions have the settings. */
    private static final Set<PGConnection> CONFIGURED =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private static final String SETTINGS = "SET lock_timeout = '1500ms'; SET enable_seqscan = off; SET jit = off";

    private SessionSettings() {}

    /**
     * Whether statements get the prefix. In the simple query mode it would be a transaction of its own, and with a negative
     * {@code prepareThreshold} the driver cannot run two statements at once.
     */
    static boolean needsPrefix(Connection connection) throws SQLException {
        if (!connection.isWrapperFor(PGConnection.class)) {
            return false;
        }
        PGConnection driver = connection.unwrap(PGConnection.class);
        return driver.getPreferQueryMode() != PreferQueryMode.SIMPLE
                && driver.getPrepareThreshold() >= 0
                && !CONFIGURED.contains(driver);
    }

    /** The parameter of the prefix: a part of the time for which the connection waits for an answer. */
    static String tableTimeout(Connection connection) throws SQLException {
        return LockSql.lockTimeout(Deadline.in(Duration.ofMillis(connection.getNetworkTimeout())));
    }

    /**
     * Gives a text parameter of a prefixed statement its type. With {@code stringtype=unspecified} it would have none, and the driver
     * would then end the transaction after the prefix.
     */
    static PGobject typed(String text) throws SQLException {
        PGobject typed = new PGobject();
        typed.setType("varchar");
        typed.setValue(text);
        return typed;
    }

    /** Applies the settings and returns the connection. Sets nothing if a proxy shares sessions between clients. */
    static Connection applyTo(Connection opened) throws SQLException {
        if (PostgresSession.process(opened).isEmpty()) {
            // the level that HikariCP sets would stay in the session, and the statements work at every level
            return ConnectionProxy.replacing(opened, "setTransactionIsolation", () -> {});
        }
        PostgresSession.execute(opened, SETTINGS);
        CONFIGURED.add(opened.unwrap(PGConnection.class));
        return opened;
    }
}
