// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import com.zaxxer.hikari.util.Credentials;
import io.polylock.spring.internal.support.OneTimeWarnings;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.springframework.aop.framework.AopProxyUtils;

/**
 * A small pool with the settings and the current credentials of the application's pool. It is a subclass, because it asks
 * that pool for the URL and the credentials of each connection.
 */
final class LockPool extends HikariDataSource {

    private final DataSource application;
    private final AtomicReference<String> lastUser;
    private final OneTimeWarnings warnings = new OneTimeWarnings();

    LockPool(DataSource application, int size) {
        this.application = application;
        this.lastUser = new AtomicReference<>(getUsername());
        behind(application).copyStateTo(this);
        setPoolName("polylock");
        setRegisterMbeans(false);
        // The application's threads may be virtual, and a renewal may wait for the thread that opens a connection.
        setThreadFactory(null);
        setScheduledExecutor(null);
        setMaximumPoolSize(size);
        setMinimumIdle(getMinimumIdle() == 0 ? 0 : 1); // an open connection keeps a serverless database awake
        setInitializationFailTimeout(-1);
        setAutoCommit(true);
        setReadOnly(false);
        LockIsolation.of(this).ifPresent(this::setTransactionIsolation);
    }

    /** Returns the current pool of a data source. A wrapper may replace its pool to change the credentials. */
    static HikariDataSource behind(DataSource application) {
        try {
            HikariDataSource pool = application.unwrap(HikariDataSource.class);
            return AopProxyUtils.getSingletonTarget(pool) instanceof HikariDataSource target ? target : pool;
        } catch (SQLException e) {
            throw new IllegalStateException("the DataSource has no HikariCP pool", e);
        }
    }

    /** Replaces the connections of a previous user, whose privileges usually end soon after a rotation. */
    @Override
    public Connection getConnection() throws SQLException {
        if (!Objects.equals(getJdbcUrl(), super.getJdbcUrl())) {
            warnings.warn(
                    "Polylock shares the DataSource, because its URL has changed and the locks must follow it. Locks"
                            + " fail while transactions use all connections: restart the application");
            return application.getConnection();
        }
        String user = getUsername();
        if (!Objects.equals(lastUser.getAndSet(user), user)) {
            Optional.ofNullable(getHikariPoolMXBean()).ifPresent(HikariPoolMXBean::softEvictConnections);
        }
        adoptMetrics();
        return super.getConnection();
    }

    /** Reports to the metrics of the application's pool, which Spring Boot may bind after this pool was copied from it. */
    void adoptMetrics() {
        if (hasMetrics(this) || isClosed()) {
            return;
        }
        HikariDataSource original = behind(application);
        if (hasMetrics(original)) {
            copyMetrics(original);
        }
    }

    /** HikariCP starts its pool under the same monitor. */
    private synchronized void copyMetrics(HikariDataSource original) {
        if (hasMetrics(this)) {
            return;
        }
        if (original.getMetricRegistry() != null) {
            setMetricRegistry(original.getMetricRegistry());
        } else {
            setMetricsTrackerFactory(original.getMetricsTrackerFactory());
        }
    }

    private static boolean hasMetrics(HikariDataSource pool) {
        return pool.getMetricsTrackerFactory() != null || pool.getMetricRegistry() != null;
    }

    @Override
    public Credentials getCredentials() {
        return behind(application).getCredentials();
    }

    /** With a list of hosts the backend connects by itself, and learns here that the application has moved. */
    @Override
    public String getJdbcUrl() {
        return behind(application).getJdbcUrl();
    }

    @Override
    public String getUsername() {
        return behind(application).getUsername();
    }

    @Override
    public String getPassword() {
        return behind(application).getPassword();
    }
}
