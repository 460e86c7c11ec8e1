// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import com.zaxxer.hikari.util.DriverDataSource;
import io.polylock.internal.support.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;

/** Connects with the settings of a HikariCP pool, but outside the pool. */
final class DirectConnection {

    private DirectConnection() {}

    /**
     * Opens a connection for long use, which a pool would lack and report as a leak. Borrows it from the data source if its settings are
     * unknown or the server denies the login, for example because the role has no connection left.
     */
    static Connection openOrBorrow(DataSource dataSource, Deadline deadline) throws SQLException {
        Optional<HikariDataSource> pool =
                PoolState.unwrap(dataSource, HikariDataSource.class).filter(found -> !found.isClosed());
        Optional<DataSource> connections = pool.flatMap(found -> connections(found, deadline));
        try {
            if (connections.isPresent()) {
                return open(connections.get(), pool.orElseThrow());
            }
        } catch (SQLException e) {
            if (!PostgresErrors.isLoginDenied(e)) {
                throw e;
            }
        }
        return dataSource.getConnection();
    }

    /**
     * Opens and closes a connection. Does nothing if the settings of the pool are unknown, or if a credentials provider supplies user and
     * password for each connection.
     *
     * @throws SQLException as the driver throws it
     */
    static void attempt(HikariDataSource pool, Deadline deadline) throws SQLException {
        Optional<DataSource> connections =
                hasCredentialsProvider(pool) ? Optional.empty() : connections(pool, deadline);
        if (connections.isPresent()) {
            open(connections.get(), pool).close();
        }
    }

    private static Optional<DataSource> connections(HikariDataSource pool, Deadline deadline) {
        return Optional.ofNullable(pool.getDataSource())
                .or(() -> PoolState.unwrap(pool, PGSimpleDataSource.class))
                .or(() -> driver(pool, deadline));
    }

    /** False before HikariCP 7, which introduced credentials providers. */
    private static boolean hasCredentialsProvider(HikariDataSource pool) {
        try {
            return pool.getCredentialsProvider() != null;
        } catch (NoSuchMethodError e) {
            return false;
        }
    }

    private static Connection open(DataSource connections, HikariDataSource pool) throws SQLException {
        if (hasCredentialsProvider(pool)) {
            Credentials credentials = pool.getCredentialsProvider().getCredentials();
            return connections.getConnection(credentials.getUsername(), credentials.getPassword());
        }
        return pool.getUsername() == null
                ? connections.getConnection()
                : connections.getConnection(pool.getUsername(), pool.getPassword());
    }

    /** A data source for the URL of the pool, made as HikariCP makes it: the properties that it adds depend on its version. */
    private static Optional<DataSource> driver(HikariDataSource pool, Deadline deadline) {
        Properties properties = new Properties();
        properties.putAll(pool.getDataSourceProperties());
        int seconds = (int) Math.max(1, TimeUnit.NANOSECONDS.toSeconds(deadline.remainingNanos()));
        PGProperty.LOGIN_TIMEOUT.set(properties, seconds);
        return Optional.ofNullable(pool.getJdbcUrl())
                .filter(DriverUrl::isSafe)
                .map(url -> new DriverDataSource(
                        url, pool.getDriverClassName(), properties, pool.getUsername(), pool.getPassword()));
    }
}
