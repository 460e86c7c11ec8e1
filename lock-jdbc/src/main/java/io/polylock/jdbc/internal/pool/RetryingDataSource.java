// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.pool;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.jdbc.internal.driver.DriverSocket;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.SqlFunction;
import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.spi.LockClock;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.logging.Logger;
import javax.sql.DataSource;

/**
 * Repeats a failed attempt to connect while requests wait for a connection. HikariCP itself pauses after a failure, in the end for
 * seconds, so that requests would fail although the server is available again. Thread-safe.
 */
public final class RetryingDataSource implements DataSource {

    private static final long PAUSE_MILLIS = 100;
    private static final int LOGIN_SECONDS = 600;

    private final SqlSupplier<Connection> target;
    private final LockClock clock;
    private final SqlFunction<Connection, Connection> setup;
    private volatile BooleanSupplier connectionNeeded = () -> false;
    private volatile Optional<SQLException> failure = Optional.empty();
    private volatile boolean closesAtOnce = true;

    public RetryingDataSource(
            SqlSupplier<Connection> target, SqlFunction<Connection, Connection> setup, LockClock clock) {
        this.clock = clock;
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
                Connection connection = setUp(target.get());
                if (!DriverSocket.closesAtOnce(connection)) {
                    closesAtOnce = false;
                }
                failure = Optional.empty();
                return connection;
            } catch (SQLException e) {
                failure = Optional.of(e);
                if (!pause() || !connectionNeeded.getAsBoolean()) {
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

    /** A pool that closes waits this long for a running login. After that it would warn, and leave the session open. */
    @Override
    public int getLoginTimeout() {
        return LOGIN_SECONDS;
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
            return TimedConnection.probe(opened, () -> setup.apply(opened));
        } catch (SQLException | RuntimeException | Error e) {
            LentConnection.abort(opened);
            throw e;
        }
    }

    /** Returns false after an interrupt, which stays set. */
    private boolean pause() {
        Duration time = Duration.ofMillis(clock.random().nextLong(PAUSE_MILLIS, 2 * PAUSE_MILLIS));
        return BestEffort.quietly(() -> clock.newPause().await(time));
    }
}
