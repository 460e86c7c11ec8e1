// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.logging.Logger;
import javax.sql.DataSource;

/**
 * Repeats a failed attempt to connect while requests wait for a connection. HikariCP itself pauses after a failure, in the end for
 * seconds, so that requests would fail although the server is available again. Thread-safe.
 */
public final class RetryingDataSource implements DataSource {

    private static final long PAUSE_MILLIS = 100;
    private static final int SETUP_MILLIS = 2_000;

    private final Connector target;
    private final ConnectionSource.SessionSetup setup;
    private volatile BooleanSupplier connectionNeeded = () -> false;
    private volatile Optional<SQLException> failure = Optional.empty();
    private volatile boolean closesAtOnce = true;

    public RetryingDataSource(Connector target, ConnectionSource.SessionSetup setup) {
        this.target = target;
        this.setup = setup;
    }

    /** Sets the condition for another attempt. A separate method, because the pool that knows it is created after this object. */
    void retryWhile(BooleanSupplier condition) {
        connectionNeeded = condition;
    }

    /** The failure of the last attempt. Empty if it succeeded. */
    Optional<SQLException> failure() {
        return failure;
    }

    /** Whether all connections so far close without waiting for the server. */
    boolean closesAtOnce() {
        return closesAtOnce;
    }

    @Override
    public Connection getConnection() throws SQLException {
        while (true) {
            try {
                Connection connection = setUp(target.open());
                if (!DriverSocket.closesAtOnce(connection)) {
                    closesAtOnce = false;
                }
                failure = Optional.empty();
                return connection;
            } catch (SQLException e) {
                failure = Optional.of(e);
                pause();
                if (!connectionNeeded.getAsBoolean() || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
            }
        }
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
        throw new SQLFeatureNotSupportedException();
    }

    @Override
    public PrintWriter getLogWriter() throws SQLException {
        throw new SQLFeatureNotSupportedException();
    }

    @Override
    public void setLogWriter(PrintWriter out) {}

    /** Does nothing, because the pool would replace the limit of the URL by its own. */
    @Override
    public void setLoginTimeout(int seconds) {}

    @Override
    public int getLoginTimeout() {
        return 0;
    }

    @Override
    public Logger getParentLogger() {
        return Logger.getLogger("io.polylock");
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        throw new SQLFeatureNotSupportedException();
    }

    @Override
    public boolean isWrapperFor(Class<?> type) {
        return false;
    }

    private Connection setUp(Connection opened) throws SQLException {
        try {
            int networkTimeout = opened.getNetworkTimeout();
            opened.setNetworkTimeout(Runnable::run, SETUP_MILLIS);
            Connection ready = setup.apply(opened);
            ready.setNetworkTimeout(Runnable::run, networkTimeout);
            return ready;
        } catch (SQLException | RuntimeException | Error e) {
            BorrowedConnection.abort(opened);
            throw e;
        }
    }

    private static void pause() {
        long millis = ThreadLocalRandom.current().nextLong(PAUSE_MILLIS, 2 * PAUSE_MILLIS);
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
    }
}
