// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * The settings with which the sessions of the backend's own pool start.
 *
 * <ul>
 *   <li>{@code lock_timeout}: each statement sets its own, but only after it has locked the table, and a migration may keep the table
 *       locked. Shorter than the default time limit of a request, 2 s, so that the request fails with the outcome "not applied".
 *   <li>{@code enable_seqscan}: the server keeps the plans of statements. If it made them when the table had only a few rows, it would read
 *       the whole table for each lock, until autovacuum has analyzed the table again.
 *   <li>{@code jit}: up to PostgreSQL 17, {@code enable_seqscan = off} adds a very high cost to a scan that cannot be avoided, and the
 *       server would compile that statement.
 * </ul>
 */
final class SessionSettings {

    private static final int ANSWER_MILLIS = 2_000;

    private static final String SETTINGS = "SET lock_timeout = '1500ms'; SET enable_seqscan = off; SET jit = off";

    private SessionSettings() {}

    /** Applies the settings and returns the connection, or closes it and throws. Sets nothing if a proxy shares sessions between clients. */
    static Connection applyTo(Connection opened) throws SQLException {
        try {
            int networkTimeout = opened.getNetworkTimeout();
            opened.setNetworkTimeout(Runnable::run, ANSWER_MILLIS);
            boolean isDirect = ServerProcess.of(opened).isPresent();
            if (isDirect) {
                BorrowedConnection.execute(opened, SETTINGS);
            }
            opened.setNetworkTimeout(Runnable::run, networkTimeout);
            return isDirect ? opened : SharedSession.keepingIsolation(opened);
        } catch (SQLException | RuntimeException | Error e) {
            BorrowedConnection.abort(opened);
            throw e;
        }
    }
}
