// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

import io.polylock.Lease;
import io.polylock.servers.LogCapture;
import io.polylock.servers.MySqlServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

@Tag("mysql")
class MySqlFenceIT {

    @AutoClose
    private static final MySqlServer SERVER = MySqlServer.start();

    @TestFactory
    Stream<DynamicTest> rules() {
        return FenceScenarios.on(SERVER.url());
    }

    /** Unlike HikariCP, most pools leave a connection open after an error, and the driver then reconnects it. */
    @TestFactory
    Stream<DynamicTest> aLateHolderThatIgnoresAnErrorCommitsNothingAndLeavesThePoolUsable() {
        String hosts = "://127.0.0.1:" + SERVER.port() + ",localhost:" + SERVER.port()
                + "/polylock?user=polylock&sslMode=DISABLED&autoReconnect=true";
        return Stream.of("mysql", "mysql:loadbalance", "mysql:replication", "mariadb:sequential")
                .flatMap(mode -> Stream.of(PoolLibrary.values())
                        .map(library -> DynamicTest.dynamicTest(library + ", " + mode, () -> {
                            PoolLibrary.Opened opened = library.open("jdbc:" + mode + hosts, PoolLibrary.Commit.AUTO);
                            AutoCloseable pool = opened.pool();
                            try (pool;
                                    FenceFixture db = new FenceFixture(SERVER.url())) {
                                assertThatException().isThrownBy(() -> writeAfterTheAbort(db, opened.source()));
                                for (int i = 0; i < 10; i++) {
                                    Jdbi.create(opened.source()).useHandle(FenceFixture::increment);
                                }
                                assertThat(db.number("SELECT n FROM counter")).isEqualTo(11);
                            }
                        })));
    }

    private static void writeAfterTheAbort(FenceFixture db, DataSource source)
            throws SQLException, InterruptedException {
        Lease lease = db.lease("a");
        try (Connection connection = source.getConnection()) {
            connection.setAutoCommit(false);
            Claim.Watch watch = db.fence
                    .claimFirst(connection, FenceFixture.PATIENCE, List.of(lease))
                    .abortOnLoss();
            try (watch) {
                assertThat(db.locks.revoke("a")).isPresent();
                assertThatException().isThrownBy(() -> db.locks.lock("a").extend(lease));
                FencedTransactions.of(db.jdbi).run(db.locks.lock("a"), FenceFixture.PATIENCE, FenceFixture::increment);
                assertThatException()
                        .isThrownBy(() -> connection.createStatement().execute("SELECT 1"));
                connection.createStatement().execute("UPDATE counter SET n = 100");
                connection.commit();
            }
        }
    }

    @Test
    void theClaimThatCreatesARowTakesNoSnapshot() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            Handle writer = db.claim(db.begin(Connection.TRANSACTION_REPEATABLE_READ), db.lease("first write"));
            db.fence
                    .reserve(writer.getConnection(), FenceFixture.PATIENCE, List.of(db.lease("a")))
                    .confirm();
            db.execute("UPDATE counter SET n = 7");

            assertThat(FenceFixture.number(writer, "SELECT n FROM counter")).isEqualTo(7);
        }
    }

    @Test
    void aRowThatAnotherTransactionOfTheSameLeaseHasCreatedIsCompared() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            Handle old = db.begin(Connection.TRANSACTION_REPEATABLE_READ);
            FenceFixture.number(old, "SELECT n FROM counter");
            Lease lease = db.lease("a");
            db.claim(db.begin(), lease).commit();

            FenceScenarios.assertRefused(ClaimRefusedException.Reason.STALE_SNAPSHOT, () -> db.claim(old, lease));
        }
    }

    @Test
    void anotherDatabaseHasAnotherFence() throws Exception {
        SERVER.execute("CREATE DATABASE tenant");
        try (FenceFixture db = new FenceFixture(SERVER.url());
                Connection other = SERVER.connectAsAdmin()) {
            Claim claim = db.fence.claim(db.begin().getConnection(), FenceFixture.PATIENCE, List.of(db.lease("a")));
            other.setCatalog("tenant");
            assertThat(claim.covers(other)).isFalse();
        }
    }

    @Test
    void warnsOfAUserWhoCanWriteDespiteReadOnly() throws Exception {
        SERVER.execute("SET GLOBAL read_only = ON");
        try (Connection admin = SERVER.connectAsAdmin();
                Connection user = DriverManager.getConnection(SERVER.url())) {
            assertThat(warningsAtTheStart(admin)).singleElement().asString().contains("can write despite read_only");
            assertThat(warningsAtTheStart(user)).isEmpty();
        } finally {
            SERVER.execute("SET GLOBAL read_only = OFF");
        }
    }

    @Test
    void warnsUnlessTheServerEndsIdleSessions() throws Exception {
        try (Connection admin = SERVER.connectAsAdmin();
                Statement statement = admin.createStatement()) {
            assertThat(warningsAtTheStart(admin)).singleElement().asString().contains("stay locked for hours");

            statement.execute("SET SESSION wait_timeout = 600");
            assertThat(warningsAtTheStart(admin)).isEmpty();
        }
    }

    private static List<String> warningsAtTheStart(Connection connection) throws InterruptedException {
        CountDownLatch checked = new CountDownLatch(1);
        Fence fence = new Fence(task -> {
            task.run(connection);
            checked.countDown();
        });
        try (LogCapture log = LogCapture.of("io.polylock", Level.WARNING)) {
            fence.withTable("checked_fence").checkTimeouts();
            assertThat(checked.await(FenceFixture.PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            return log.messages().stream()
                    .filter(message -> message.contains("checked_fence"))
                    .toList();
        }
    }
}
