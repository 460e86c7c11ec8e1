// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.servers.MySqlServer;
import java.time.Duration;
import java.time.Instant;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** An application on MySQL or MariaDB. The format of the binary log is the one that refuses READ COMMITTED. */
@Tag("mysql")
class MySqlStoreIT {

    private static MySqlServer server;

    @BeforeAll
    static void start() {
        server = MySqlServer.start("--log-bin=binlog", "--binlog-format=STATEMENT");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @EnableTransactionManagement
    static class WithTransactions {}

    static class Orders {

        @Locked("orders")
        @Transactional
        public void change(Runnable work) {
            work.run();
        }
    }

    @Test
    void locksBesideATransactionThatHasTheOnlyConnection() {
        application("spring.datasource.hikari.maximum-pool-size=1").run(context -> {
            assertThat(context.getBean(JdbcTemplate.class)
                            .queryForObject("SELECT @@log_bin AND @@binlog_format = 'STATEMENT'", Boolean.class))
                    .isTrue();
            assertLocksIn("polylock", context);
        });
    }

    @Test
    void locksInTheStoreOfTheUrl() {
        application("polylock.url=" + server.url() + "&polylock.pollInterval=20", "polylock.table=polylock.other")
                .run(context -> assertLocksIn("other", context));
    }

    private static ApplicationContextRunner application(String... properties) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class,
                        DataSourceTransactionManagerAutoConfiguration.class,
                        JdbcTemplateAutoConfiguration.class,
                        PolylockAutoConfiguration.class))
                .withUserConfiguration(WithTransactions.class)
                .withBean(Orders.class)
                .withPropertyValues(
                        "spring.datasource.url=" + server.url(),
                        "polylock.create-table=true",
                        "polylock.answer-within=10s")
                .withPropertyValues(properties);
    }

    private static void assertLocksIn(String table, ApplicationContext context) {
        JdbcTemplate database = context.getBean(JdbcTemplate.class);
        String held = "SELECT CAST(name AS CHAR) FROM " + table + " WHERE expires > 0";

        context.getBean(Orders.class).change(() -> {
            assertThat(TransactionSynchronizationManager.isActualTransactionActive())
                    .isTrue();
            assertThat(database.queryForList(held, String.class)).containsExactly("orders");
        });
        assertThat(Application.isFree(context.getBean(LockManager.class), "orders"))
                .isTrue();

        LockProvider jobs = context.getBean(LockProvider.class);
        LockConfiguration job = new LockConfiguration(Instant.now(), "report", Duration.ofMinutes(1), Duration.ZERO);
        SimpleLock running = jobs.lock(job).orElseThrow();
        assertThat(jobs.lock(job)).isEmpty();
        assertThat(database.queryForList(held, String.class))
                .singleElement()
                .asString()
                .endsWith("report");
        running.unlock();
        assertThat(database.queryForList(held, String.class)).isEmpty();
    }
}
