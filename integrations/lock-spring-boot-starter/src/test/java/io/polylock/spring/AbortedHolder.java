// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.jdbc.Claim;
import io.polylock.jdbc.Fence;
import io.polylock.jdbc.FencedTransactions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jdbi.v3.core.Jdbi;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** A holder writes, hangs while its lock is revoked, and writes again. The next holder adds one to the same account meanwhile. */
record AbortedHolder(ConfigurableApplicationContext application, int account) {

    private static final Duration WAIT = Duration.ofSeconds(20);
    private static final Duration TTL = Duration.ofSeconds(6);
    private static final int CONNECTIONS = 3;

    enum Way {
        STARTER,
        JDBI,
        SNIPPET
    }

    enum Hang {
        BETWEEN_STATEMENTS,
        IN_A_STATEMENT,
        IN_A_LOOP
    }

    static void createTables(String url) {
        DataSource database = new DriverManagerDataSource(url);
        Fence.of(database).createTable();
        new JdbcTemplate(database).execute("CREATE TABLE account (id int PRIMARY KEY, cents int)");
        new JdbcTemplate(database).execute("CREATE TABLE busy (id int PRIMARY KEY)");
    }

    static void check(String url, int account, Way way, Hang hang) {
        try (var application = Application.start(
                        Bank.class,
                        "url=" + url,
                        "polylock.url=memory:FenceAbortIT",
                        "polylock.fence=true",
                        "polylock.close-grace=0");
                Connection blocker = DriverManager.getConnection(url)) {
            new AbortedHolder(application, account).check(blocker, way, hang);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private void check(Connection blocker, Way way, Hang hang) throws SQLException {
        JdbcTemplate pool = new JdbcTemplate(application.getBean(DataSource.class));
        // This claim creates the row. InnoDB can report a deadlock if the first claims of two names roll back together.
        application
                .getBean(Accounts.class)
                .next(account, () -> pool.update("INSERT INTO account VALUES (?, 0)", account));
        blocker.setAutoCommit(false);
        on(blocker).update("INSERT INTO busy VALUES (?)", account);
        var hasWritten = new CompletableFuture<Boolean>();
        var wakes = new CompletableFuture<Boolean>();
        var late = RunningShop.inBackground(() -> hold(way, sql -> {
            add(sql, 10);
            hasWritten.complete(true);
            if (hang == Hang.IN_A_STATEMENT) {
                sql.accept("DELETE FROM busy WHERE id = " + account);
            }
            while (hang == Hang.IN_A_LOOP && !wakes.isDone()) {
                add(sql, 10); // Not SLEEP, whose cancellation can stall on MariaDB for two seconds.
            }
            wakes.join();
            add(sql, 100);
        }));
        try {
            assertThat(hasWritten).succeedsWithin(WAIT);
            assertThat(application.getBean(LockManager.class).revoke("accounts/" + account))
                    .isPresent();
            application.getBean(Accounts.class).next(account, () -> add(pool::execute, 1));
        } finally {
            wakes.complete(true);
            blocker.rollback();
        }

        assertThat(late)
                .as("the late holder")
                .failsWithin(WAIT)
                .withThrowableOfType(ExecutionException.class)
                .havingCause()
                .isInstanceOf(way == Way.SNIPPET ? Exception.class : LeaseLostException.class);
        assertThat(pool.queryForObject("SELECT cents FROM account WHERE id = ?", Integer.class, account))
                .isOne();
        writeOnEach(CONNECTIONS);
    }

    private void hold(Way way, Consumer<Consumer<String>> work) {
        DataSource pool = application.getBean(DataSource.class);
        var lock = application
                .getBean(LockManager.class)
                .lock("accounts/" + account)
                .withTtl(TTL);
        try {
            switch (way) {
                case STARTER ->
                    application
                            .getBean(Accounts.class)
                            .late(account, () -> work.accept(new JdbcTemplate(pool)::execute));
                case JDBI ->
                    FencedTransactions.of(Jdbi.create(pool)).run(lock, WAIT, handle -> work.accept(handle::execute));
                case SNIPPET -> {
                    try (Lease lease = lock.acquire(WAIT);
                            Connection connection = pool.getConnection()) {
                        asInTheManual(Fence.of(pool), lease, connection, work);
                    }
                }
            }
        } catch (SQLException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void asInTheManual(Fence fence, Lease lease, Connection connection, Consumer<Consumer<String>> work)
            throws SQLException {
        connection.setAutoCommit(false);
        try {
            Claim.Watch watch =
                    fence.claimFirst(connection, WAIT, List.of(lease)).abortOnLoss();
            try (watch) {
                work.accept(on(connection)::execute);
            }
            connection.commit();
        } catch (Throwable e) {
            connection.rollback();
            throw e;
        } finally {
            connection.setAutoCommit(true);
        }
    }

    private void writeOnEach(int connections) throws SQLException {
        try (Connection connection = application.getBean(DataSource.class).getConnection()) {
            add(on(connection)::execute, 1);
            if (connections > 1) {
                writeOnEach(connections - 1);
            }
        }
    }

    private void add(Consumer<String> sql, int cents) {
        sql.accept("UPDATE account SET cents = cents + " + cents + " WHERE id = " + account);
    }

    private static JdbcTemplate on(Connection connection) {
        return new JdbcTemplate(new SingleConnectionDataSource(connection, /* suppressClose= */ true));
    }

    static class Accounts {
        @Locked(value = "accounts", key = "#p0", ttl = "6s")
        @Transactional
        public void late(int account, Runnable work) {
            work.run();
        }

        @Locked(value = "accounts", key = "#p0", waitFor = "20s")
        @Transactional
        public void next(int account, Runnable work) {
            work.run();
        }
    }

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement(proxyTargetClass = true)
    @Import(Accounts.class)
    static class Bank {
        @Bean
        HikariDataSource pool(Environment settings) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(settings.getRequiredProperty("url"));
            pool.setMaximumPoolSize(CONNECTIONS);
            return pool;
        }

        @Bean
        JdbcTransactionManager transactions(DataSource pool) {
            return new JdbcTransactionManager(pool);
        }
    }
}
