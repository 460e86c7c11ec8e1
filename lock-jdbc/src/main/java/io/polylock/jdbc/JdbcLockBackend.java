// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.internal.support.ModuleVersions;
import io.polylock.internal.support.SafeLog;
import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.SqlBackend;
import io.polylock.jdbc.internal.Target;
import io.polylock.jdbc.internal.hosts.HostList;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.jdbc.internal.table.TableSettings;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.support.Retention;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * Keeps locks in a table of PostgreSQL, MySQL or MariaDB. A lock is a row with an owner token and an expiry time by the clock of the
 * server. Each operation is one statement. It is committed by itself, on a connection of the backend, so neither a transaction of the
 * caller nor the settings of its pool affect it. Thread-safe.
 *
 * <p>The files {@code polylock.sql} (PostgreSQL) and {@code polylock-mysql.sql} in this package create the table. Use one unchanged in a
 * migration, or call {@link #createTable()}.
 */
public final class JdbcLockBackend implements LockBackend {

    private final TableSettings settings;
    private final Target target;
    private final SqlBackend backend;

    JdbcLockBackend(TableSettings settings, Target target) {
        this.settings = settings;
        this.target = target;
        this.backend = new SqlBackend(this, target, settings);
    }

    /**
     * Uses a data source of the application and the table {@code polylock}: on PostgreSQL in the schema {@code public}, on MySQL and
     * MariaDB in the database of the connection. Does not connect.
     *
     * @param dataSource usually a pool; stays open when the backend is closed. On PostgreSQL, a pool other than HikariCP needs at
     *     least two connections. {@link #of(DataSource, JdbcOptions)} describes a pool with several hosts
     */
    public static JdbcLockBackend of(DataSource dataSource) {
        return of(dataSource, JdbcOptions.DEFAULTS);
    }

    /**
     * Uses a data source of the application. Does not connect. If a HikariCP pool has a URL with several hosts, the backend opens its own
     * connections with the settings of that pool, so that all of them reach one server. Other data sources with several hosts are refused.
     *
     * @param dataSource usually a pool; stays open when the backend is closed. On PostgreSQL, a pool other than HikariCP needs at
     *     least two connections
     * @param options the name of the table
     * @throws IllegalArgumentException if it is a HikariCP pool whose URL balances the load between MySQL or MariaDB servers
     */
    public static JdbcLockBackend of(DataSource dataSource, JdbcOptions options) {
        ModuleVersions.requireEqual(JdbcLockBackend.class);
        Objects.requireNonNull(dataSource, "dataSource");
        LockTable table =
                LockTable.of(Objects.requireNonNull(options, "options").table());
        String type = dataSource.getClass().getSimpleName();
        String source = " (" + (type.isEmpty() ? "DataSource" : type) + ")";
        ConnectionSource ofApplication = ConnectionSource.ofApplication(dataSource, Product.syntaxes());
        Optional<Product> known = ofApplication.pool().url().flatMap(Product::ofUrl);
        ConnectionSource connections =
                known.map(product -> withOneWriter(product, ofApplication)).orElse(ofApplication);
        if (!connections.canListen()) {
            SafeLog.log(
                    Level.INFO,
                    "waiting calls poll for their locks: the pool has one connection, so none is left for release signals");
        }
        return new JdbcLockBackend(
                TableSettings.of(table), new Target(connections, known, product -> product + source));
    }

    /** Replaces a pool whose driver would choose a host for each connection. */
    private static ConnectionSource withOneWriter(Product product, ConnectionSource ofApplication) {
        HikariDataSource pool = ofApplication.pool().hikari().orElseThrow();
        if (HostList.isSpreadBy(pool.getJdbcUrl())) {
            throw new IllegalArgumentException(
                    "the data source balances the load between servers, but locks need a single writer;"
                            + " open the manager with a URL that lists the hosts without a mode");
        }
        return HostList.isIn(pool.getJdbcUrl())
                ? ofApplication.openPoolLikeThis(
                        product.parse(BackendUrl.parse(HostList.urlLike(pool))).pool())
                : ofApplication;
    }

    /**
     * Returns the same backend with another retention: the time for which the row of a lock, and with it the last fencing token, is kept
     * after its last lease. The shortest retention among the clients of a table applies. Call this before the first request, and use and
     * close the returned backend instead of this one.
     *
     * @param retention 1 second to 30 days; 1 hour by default
     * @throws IllegalArgumentException if it is out of this range
     */
    public JdbcLockBackend withRetention(Duration retention) {
        return new JdbcLockBackend(settings.withRetention(new Retention(retention)), target.forAnotherBackend());
    }

    /**
     * Returns the same backend with another time between two reads of the locks for which calls wait. It applies to MySQL and MariaDB,
     * which cannot notify a client of a release. Call this before the first request, and use and close the returned backend instead of
     * this one.
     *
     * @param interval 5 ms to 5 s; 50 ms by default
     * @throws IllegalArgumentException if it is out of this range
     */
    public JdbcLockBackend withPollInterval(Duration interval) {
        return new JdbcLockBackend(settings.withPollInterval(interval), target.forAnotherBackend());
    }

    /**
     * Creates the table if there is none. Only then it needs the right to create a table.
     *
     * @throws io.polylock.LockBackendException if the table could not be created
     */
    public void createTable() {
        backend.createTable();
    }

    /** Deletes the rows of locks that were unused for this time, and returns their number. */
    long deleteIdleRows(Duration retention) {
        return backend.deleteIdleRows(retention);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return backend.tryAcquire(request);
    }

    @Override
    public Ownership renew(LockRequest request) {
        return backend.renew(request);
    }

    @Override
    public Ownership release(LockRequest request) {
        return backend.release(request);
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return backend.feature(type);
    }

    @Override
    public void close() {
        backend.close();
    }

    @Override
    public String toString() {
        return backend.toString();
    }
}
