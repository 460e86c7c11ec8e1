// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import com.alibaba.druid.pool.DruidDataSource;
import com.mchange.v2.c3p0.AbstractConnectionCustomizer;
import com.mchange.v2.c3p0.ComboPooledDataSource;
import com.zaxxer.hikari.HikariDataSource;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.AgroalConnectionPoolConfiguration.ExceptionSorter;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.api.exceptionsorter.MySQLExceptionSorter;
import io.agroal.api.exceptionsorter.PostgreSQLExceptionSorter;
import io.polylock.jdbc.internal.driver.ConnectionProxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** The pools of applications, with their defaults unless the name or a comment says otherwise. */
enum PoolLibrary {
    HIKARI,
    /** Has no exception sorter, and so never drops a broken connection by itself. */
    AGROAL,
    AGROAL_BEHIND_SPRING,
    /** Has an exception sorter, as in Quarkus, and a wrapper that hides the pool. */
    AGROAL_HIDDEN,
    C3P0,
    /** Has the filters stat, wall and slf4j. */
    DRUID,
    DBCP2,
    TOMCAT;

    static final int SIZE = 3;

    /** Longer than the time for which a backend keeps an unused listening connection. */
    private static final Duration WAIT = Duration.ofSeconds(30);

    enum Commit {
        AUTO,
        MANUAL
    }

    record Opened(DataSource source, AutoCloseable pool) {}

    /** c3p0 has no setting for the autocommit mode. */
    public static final class ManualCommit extends AbstractConnectionCustomizer {
        @Override
        public void onCheckOut(Connection connection, String pool) throws SQLException {
            connection.setAutoCommit(false);
        }
    }

    Opened open(String url, Commit commit) throws SQLException {
        return switch (this) {
            case HIKARI -> hikari(url, commit);
            case AGROAL -> agroal(url, commit, ExceptionSorter.emptyExceptionSorter(), pool -> pool);
            case AGROAL_BEHIND_SPRING ->
                agroal(url, commit, ExceptionSorter.emptyExceptionSorter(), TransactionAwareDataSourceProxy::new);
            case AGROAL_HIDDEN ->
                agroal(
                        url,
                        commit,
                        url.contains("postgresql") ? new PostgreSQLExceptionSorter() : new MySQLExceptionSorter(),
                        PoolLibrary::hidden);
            case C3P0 -> c3p0(url, commit);
            case DRUID -> druid(url, commit);
            case DBCP2 -> dbcp(url, commit);
            case TOMCAT -> tomcat(url, commit);
        };
    }

    private static Opened hikari(String url, Commit commit) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(SIZE);
        pool.setAutoCommit(commit == Commit.AUTO);
        return new Opened(pool, pool);
    }

    /**
     * Has a minimum size, because Agroal wakes no waiting thread when it drops a connection, unless it must replace that one. A comparison
     * that holds the other connections would wait in vain while the backend closes its broken one.
     */
    private static Opened agroal(String url, Commit commit, ExceptionSorter sorter, UnaryOperator<DataSource> wrapper)
            throws SQLException {
        AgroalDataSource pool = AgroalDataSource.from(new AgroalDataSourceConfigurationSupplier()
                .connectionPoolConfiguration(settings -> settings.maxSize(SIZE)
                        .minSize(SIZE)
                        .acquisitionTimeout(WAIT)
                        .exceptionSorter(sorter)
                        .connectionFactoryConfiguration(
                                factory -> factory.jdbcUrl(url).autoCommit(commit == Commit.AUTO))));
        return new Opened(wrapper.apply(pool), pool);
    }

    private static DataSource hidden(DataSource pool) {
        return new DelegatingDataSource(pool) {
            @Override
            public Connection getConnection() throws SQLException {
                return ConnectionProxy.replacing(super.getConnection(), "beginRequest", () -> {});
            }
        };
    }

    private static Opened c3p0(String url, Commit commit) {
        ComboPooledDataSource pool = new ComboPooledDataSource();
        pool.setJdbcUrl(url);
        pool.setMaxPoolSize(SIZE);
        pool.setCheckoutTimeout((int) WAIT.toMillis());
        if (commit == Commit.MANUAL) {
            pool.setConnectionCustomizerClassName(ManualCommit.class.getName());
        }
        return new Opened(pool, pool);
    }

    private static Opened druid(String url, Commit commit) throws SQLException {
        DruidDataSource pool = new DruidDataSource();
        pool.setUrl(url);
        pool.setMaxActive(SIZE);
        pool.setMaxWait(WAIT.toMillis());
        pool.setDefaultAutoCommit(commit == Commit.AUTO);
        pool.setFilters("stat,wall,slf4j");
        return new Opened(pool, pool);
    }

    private static Opened dbcp(String url, Commit commit) {
        BasicDataSource pool = new BasicDataSource();
        pool.setUrl(url);
        pool.setMaxTotal(SIZE);
        pool.setMaxWait(WAIT);
        pool.setDefaultAutoCommit(commit == Commit.AUTO);
        return new Opened(pool, pool);
    }

    private static Opened tomcat(String url, Commit commit) throws SQLException {
        var pool = new org.apache.tomcat.jdbc.pool.DataSource();
        pool.setUrl(url);
        pool.setDriverClassName(DriverManager.getDriver(url).getClass().getName());
        pool.setMaxActive(SIZE);
        pool.setMaxIdle(SIZE);
        pool.setMinIdle(0);
        pool.setInitialSize(0);
        pool.setDefaultAutoCommit(commit == Commit.AUTO);
        return new Opened(pool, pool::close);
    }
}
