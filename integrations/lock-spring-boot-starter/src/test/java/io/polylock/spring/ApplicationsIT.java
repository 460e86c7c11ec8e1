// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.servers.ChildJvm;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Several applications, each in a process of its own, with locks in Redis and data in PostgreSQL. */
@Tag("tools")
class ApplicationsIT {

    private static final Duration PATIENCE = Duration.ofSeconds(40);
    private static final int TRANSFERS = Integer.getInteger("polylock.transfers", 50);

    private static RedisServer redis;
    private static PostgresServer postgres;

    /** An application and what it has printed. */
    private record Shop(ChildJvm jvm, List<String> output) implements AutoCloseable {

        static Shop start(String task, String... properties) {
            List<String> arguments = new ArrayList<>(List.of(
                    task,
                    Integer.toString(TRANSFERS),
                    "--polylock.url=" + redis.url(),
                    "--spring.datasource.url=" + postgres.url(),
                    "--logging.level.root=warn",
                    "--spring.main.banner-mode=off"));
            arguments.addAll(List.of(properties));
            ChildJvm jvm = ChildJvm.start(
                    List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m"),
                    ShopProcess.class,
                    arguments,
                    builder -> builder.redirectErrorStream(true));
            Shop shop = new Shop(jvm, new CopyOnWriteArrayList<>());
            Thread _ = jvm.read(shop.output::add, () -> {});
            return shop;
        }

        void printed(String line) {
            Eventually.until(PATIENCE, () -> output.stream().anyMatch(printed -> printed.startsWith(line)));
        }

        @Override
        public void close() {
            jvm.close();
        }
    }

    @BeforeAll
    static void start() throws SQLException {
        redis = RedisServer.start();
        postgres = PostgresServer.start();
        execute("CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL)");
        execute("INSERT INTO accounts VALUES (1, 1000000), (2, 0), (3, 0)");
    }

    @AfterAll
    static void stop() {
        try {
            redis.close();
        } finally {
            postgres.close();
        }
    }

    private static void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(postgres.url());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static long balance(int account) throws SQLException {
        try (Connection connection = DriverManager.getConnection(postgres.url());
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("SELECT balance FROM accounts WHERE id = " + account)) {
            assertThat(result.next()).isTrue();
            return result.getLong(1);
        }
    }

    @Test
    void noTransferIsLost() throws Exception {
        long before = balance(1);
        try (Shop first = Shop.start("transfer");
                Shop second = Shop.start("transfer")) {
            first.printed("ready");
            second.printed("ready");
            first.jvm().send("go");
            second.jvm().send("go");
            first.printed("closed");
            second.printed("closed");
        }

        assertThat(balance(1)).isEqualTo(before - 2L * TRANSFERS);
        assertThat(balance(2)).isZero();
        assertThat(balance(3)).isEqualTo(2L * TRANSFERS);
    }

    @Test
    void aTransactionThatLostItsLockDuringAPauseIsRolledBack() throws Exception {
        long before = balance(1);
        try (Shop shop = Shop.start("empty");
                LockManager observer = LockManager.open(redis.url())) {
            shop.printed("in the transaction");
            shop.jvm().suspend();
            Eventually.until(PATIENCE, () -> Application.isFree(observer, "accounts/1"));
            shop.jvm().resume();
            shop.jvm().send("go on");
            shop.printed("failed: io.polylock.LeaseLostException");
            shop.printed("closed");
        }

        assertThat(balance(1)).isEqualTo(before);
    }

    @Test
    void aJobEndsBeforeTheApplicationAndFreesItsLock() {
        try (Shop shop = Shop.start("job", "--spring.profiles.active=job");
                LockManager observer = LockManager.open(redis.url())) {
            shop.printed("job started");
            assertThat(Application.isFree(observer, "nightly-report")).isFalse();
            assertThat(shop.jvm().process().toHandle().destroy()).isTrue();
            assertThat(shop.jvm().endsWithin(PATIENCE)).isTrue();

            assertThat(Application.isFree(observer, "nightly-report")).isTrue();
            shop.printed("job ended");
            assertThat(shop.output()).noneMatch(line -> line.contains("ERROR") || line.contains("Exception"));
        }
    }
}
