// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;

/** A connection, and the time by which the statements of one operation must have ended. */
public record TimedConnection(Connection jdbc, Deadline deadline) {

    private static final int PROBE_MILLIS = 2_000;

    /** Limits the wait for each answer. To be called before another statement, because the limit counts from the beginning of each wait. */
    public void limitWait() throws SQLException {
        jdbc.setNetworkTimeout(Runnable::run, Math.max(1, deadline.remainingMillis()));
    }

    /** Runs commands that belong to no operation, with a timeout of their own. After a failure the connection must be closed. */
    public static <T> T probe(Connection connection, SqlSupplier<T> commands) throws SQLException {
        int networkTimeout = connection.getNetworkTimeout();
        connection.setNetworkTimeout(Runnable::run, PROBE_MILLIS);
        T result = commands.get();
        connection.setNetworkTimeout(Runnable::run, networkTimeout);
        return result;
    }
}
