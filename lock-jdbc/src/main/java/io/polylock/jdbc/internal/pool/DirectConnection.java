// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.pool;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import com.zaxxer.hikari.util.DriverDataSource;
import io.polylock.jdbc.internal.driver.DriverClasses;
import io.polylock.jdbc.internal.driver.UrlSyntax;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Predicate;
import javax.sql.DataSource;

/** Connects with the settings of a HikariCP pool, but outside the pool. */
public final class DirectConnection {

    private DirectConnection() {}

    /**
     * Opens a connection for long use, which a pool would lack and report as a leak. Borrows it from the data source if its settings are
     * unknown or the server denies the login, for example because the role has no connection left.
     */
    public static Connection openOrBorrow(
            DataSource dataSource, UrlSyntax syntax, Predicate<SQLException> isLoginDenied, Deadline deadline)
            throws SQLException {
        Optional<HikariDataSource> pool =
                PoolState.unwrap(dataSource, HikariDataSource.class).filter(found -> !found.isClosed());
        Optional<DataSource> connections = pool.flatMap(found -> connections(found, List.of(syntax), deadline));
        try {
            if (connections.isPresent()) {
                return open(connections.get(), pool.orElseThrow());
            }
        } catch (SQLException e) {
            if (!isLoginDenied.test(e)) {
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
    public static void attempt(HikariDataSource pool, List<UrlSyntax> syntaxes, Deadline deadline) throws SQLException {
        Optional<DataSource> connections =
                pool.getCredentialsProvider() != null ? Optional.empty() : connections(pool, syntaxes, deadline);
        if (connections.isPresent()) {
            open(connections.get(), pool).close();
        }
    }

    private static Optional<DataSource> connections(
            HikariDataSource pool, List<UrlSyntax> syntaxes, Deadline deadline) {
        return Optional.ofNullable(pool.getDataSource())
                .or(() -> ofClass(pool))
                .or(() -> driver(pool, syntaxes, deadline));
    }

    /** The data source that the pool has created from the name of its class. */
    private static Optional<DataSource> ofClass(HikariDataSource pool) {
        return Optional.ofNullable(pool.getDataSourceClassName())
                .flatMap(DriverClasses::find)
                .flatMap(type -> PoolState.unwrap(pool, type.asSubclass(DataSource.class)));
    }

    private static Connection open(DataSource connections, HikariDataSource pool) throws SQLException {
        Map<String, String> login = login(pool);
        return login.containsKey("user")
                ? connections.getConnection(login.get("user"), login.get("password"))
                : connections.getConnection();
    }

    /** The current credentials of a pool, as properties of a driver. */
    static Map<String, String> login(HikariDataSource pool) {
        Map<String, String> login = new HashMap<>();
        Credentials credentials = pool.getCredentialsProvider() != null
                ? pool.getCredentialsProvider().getCredentials()
                : pool.getCredentials();
        login.compute("user", (_, _) -> credentials.getUsername());
        login.compute("password", (_, _) -> credentials.getPassword());
        login.computeIfAbsent("user", _ -> pool.getUsername());
        login.computeIfAbsent("password", _ -> pool.getPassword());
        return login;
    }

    /** A data source for the URL of the pool, made as HikariCP makes it: the properties that it adds depend on its version. */
    private static Optional<DataSource> driver(HikariDataSource pool, List<UrlSyntax> syntaxes, Deadline deadline) {
        return Optional.ofNullable(pool.getJdbcUrl())
                .flatMap(url -> syntaxes.stream()
                        .filter(syntax -> syntax.isSafe(url))
                        .findAny()
                        .map(syntax -> {
                            Properties properties = new Properties();
                            properties.putAll(pool.getDataSourceProperties());
                            properties.putAll(syntax.loginTimeout().apply(deadline));
                            return new DriverDataSource(
                                    url, pool.getDriverClassName(), properties, pool.getUsername(), pool.getPassword());
                        }));
    }
}
