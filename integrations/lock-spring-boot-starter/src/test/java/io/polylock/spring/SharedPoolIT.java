// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.servers.PostgresServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The check before a commit, if the locks use the pool of the transactions. */
class SharedPoolIT {

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start();

    @AutoClose
    private final ConfigurableApplicationContext context = Application.start(
            Setup.class,
            "spring.datasource.url=" + SERVER.url(),
            "spring.datasource.hikari.maximum-pool-size=3",
            "polylock.share-pool=true",
            "polylock.create-table=true",
            "polylock.ttl=1h");

    private final Orders orders = context.getBean(Orders.class);

    @ImportAutoConfiguration({
        DataSourceAutoConfiguration.class,
        DataSourceTransactionManagerAutoConfiguration.class,
        PolylockAutoConfiguration.class
    })
    @EnableTransactionManagement
    @Import(Orders.class)
    static class Setup {}

    static class Orders {
        @Locked("orders")
        @Transactional
        public void place(Runnable work) {
            work.run();
        }
    }

    @Test
    void aCommitAsksTheStoreWhileAConnectionIsFree() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> orders.place(() -> {
                    assertThat(context.getBean(LockManager.class).revoke("orders"))
                            .isPresent();
                    afterCommit(RunningShop::noWork);
                }));
    }

    @Test
    void aCommitDoesNotWaitForAConnection() {
        HikariDataSource pool = context.getBean(HikariDataSource.class);
        List<Connection> taken = new ArrayList<>();
        AtomicLong startNanos = new AtomicLong();

        orders.place(() -> {
            while (taken.size() < pool.getMaximumPoolSize() - 1) {
                taken.add(borrow(pool));
            }
            afterCommit(() -> taken.forEach(JdbcUtils::closeConnection));
            startNanos.set(System.nanoTime());
        });

        // A request would wait for nearly all of its 30 s.
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos.get())).isLessThan(Duration.ofSeconds(15));
    }

    private static Connection borrow(HikariDataSource pool) {
        try {
            return pool.getConnection();
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private static void afterCommit(Runnable work) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                work.run();
            }
        });
    }
}
