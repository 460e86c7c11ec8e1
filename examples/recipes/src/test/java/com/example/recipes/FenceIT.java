// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.jdbc.Fence;
import io.polylock.jdbc.FencedTransactions;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.TestManagers;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The code on the page of the fence changes the data, and claims the rows of its locks. */
class FenceIT {

    @Test
    void bothWaysClaimAndCommit() throws Exception {
        try (PostgresServer server = PostgresServer.start();
                LockManager locks = TestManagers.open("memory:fence")) {
            DataSource dataSource = new DriverManagerDataSource(server.url());
            Jdbi jdbi = Jdbi.create(dataSource);
            try (Handle sql = jdbi.open()) {
                sql.execute("CREATE TABLE accounts AS SELECT generate_series(1, 2) AS id, 1000 AS cents");

                withJdbi(jdbi, locks);
                assertThat(sql.select("SELECT name FROM polylock_fence")
                                .mapTo(String.class)
                                .list())
                        .containsExactly("accounts/1");
                onAConnection(dataSource, locks);

                assertThat(sql.select("SELECT name FROM polylock_fence")
                                .mapTo(String.class)
                                .list())
                        .hasSize(2);
                assertThat(sql.select("SELECT cents FROM accounts ORDER BY id")
                                .mapTo(int.class)
                                .list())
                        .containsExactly(890, 1010);
            }
        }
    }

    @Test
    void aLossOfTheStoreBooksOnce() {
        try (PostgresServer server = PostgresServer.start();
                RedisServer redis = RedisServer.start();
                LockManager locks = TestManagers.open(redis.url());
                Handle sql = Jdbi.open(server.url())) {
            CommitFaults faults = new CommitFaults(server.url());
            Runnable flush = () -> redis.ask("FLUSHALL");
            sql.execute("CREATE TABLE accounts AS SELECT generate_series(1, 2) AS id, 1000 AS cents");

            for (CommitFaults.Moment moment : CommitFaults.Moment.values()) {
                assertThat(faults.failureOf(moment, flush, () -> withJdbi(Jdbi.create(faults.dataSource()), locks)))
                        .isEmpty();
                assertThat(faults.failureOf(moment, flush, () -> onAConnection(faults.dataSource(), locks)))
                        .isEmpty();
            }

            assertThat(sql.select("SELECT cents FROM accounts ORDER BY id")
                            .mapTo(int.class)
                            .list())
                    .containsExactly(670, 1030);
        }
    }

    private static void withJdbi(Jdbi jdbi, LockManager locks) throws InterruptedException {
        // snippet: fence-jdbi
        FencedTransactions transactions = FencedTransactions.of(jdbi); // once for each database
        transactions.createTable();

        transactions.run(locks.lock("accounts/1"), Duration.ofSeconds(5), handle -> {
            long cents = handle.select("SELECT cents FROM accounts WHERE id = 1")
                    .mapTo(long.class)
                    .one();
            handle.execute("UPDATE accounts SET cents = ? WHERE id = 1", cents - 100);
        });
        // end
    }

    private static void onAConnection(DataSource dataSource, LockManager locks)
            throws SQLException, InterruptedException {
        // snippet: fence-connection
        Fence fence = Fence.of(dataSource); // once for each database
        fence.createTable();

        List<String> accounts = List.of("accounts/1", "accounts/2");
        fence.run(locks, accounts, Duration.ofSeconds(5), connection -> transfer(connection));
        // end
    }

    private static void transfer(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("UPDATE accounts SET cents = cents + CASE id WHEN 1 THEN -10 ELSE 10 END");
        }
    }
}
