// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.jdbc.ClaimRefusedException.Reason.STALE_SNAPSHOT;
import static io.polylock.jdbc.FenceFixture.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.servers.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

@Tag("gate")
class PostgresFenceIT {

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start();

    @TestFactory
    Stream<DynamicTest> rules() {
        return FenceScenarios.on(SERVER.url());
    }

    @Test
    void theCleanupKeepsARowThatASnapshotLacks() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            Handle old = db.begin(Connection.TRANSACTION_REPEATABLE_READ);
            FenceFixture.number(old, "SELECT n FROM counter");
            Lease lease = db.lease("a");
            db.claim(db.begin(), lease).commit();
            FenceScenarios.passTwoHours(db);

            FenceScenarios.cleanUp(db);

            FenceScenarios.assertRefused(STALE_SNAPSHOT, () -> db.claim(old, lease));
        }
    }

    /** With statistics, the planner scans a small table, and a serializable scan conflicts with the claims of all other locks. */
    @Test
    void serializableTransactionsUnderDifferentLocksDoNotConflict() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            Lease a = db.lease("a");
            Lease b = db.lease("b");
            db.claim(db.begin(), a, b).commit();
            db.execute("ANALYZE polylock_fence");

            Handle first = db.claim(db.begin(Connection.TRANSACTION_SERIALIZABLE), a);
            Handle second = db.claim(db.begin(Connection.TRANSACTION_SERIALIZABLE), b);
            first.commit();

            assertThatCode(second::commit).doesNotThrowAnyException();
        }
    }

    @Test
    void anotherSchemaHasAnotherFence() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            db.execute("CREATE SCHEMA tenant");
            var tenant = db.pool(SERVER.url() + "&currentSchema=tenant");
            Fence.of(tenant).createTable();
            Claim claim = db.fence.claim(db.begin().getConnection(), PATIENCE, List.of(db.lease("a")));
            try (Connection other = tenant.getConnection()) {
                assertThat(claim.covers(other)).isFalse();
            }
        }
    }

    @Test
    void aClaimEndsWithARollbackToAnEarlierSavepoint() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            Handle outer = db.begin();
            Connection inner = db.begin().getConnection();
            Claim before = db.fence.claim(outer.getConnection(), PATIENCE, List.of(db.lease("a")));
            outer.savepoint("first").savepoint("second");
            Claim after = db.fence.claim(outer.getConnection(), PATIENCE, List.of(db.lease("b")));
            outer.releaseSavepoint("second");
            assertThat(after.covers(inner)).isTrue();

            outer.rollbackToSavepoint("first");

            assertThat(before.covers(inner)).isTrue();
            assertThat(after.covers(inner)).isFalse();
        }
    }

    @Test
    void theCleanupLeavesTheTransactionOfASingleConnectionAlone() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url());
                Connection only = DriverManager.getConnection(SERVER.url())) {
            Jdbi jdbi = Jdbi.create(new TransactionAwareDataSourceProxy(
                    new SingleConnectionDataSource(only, /* suppressClose= */ true)));
            FencedTransactions.of(jdbi).run(db.locks.lock("a"), PATIENCE, handle -> {
                FenceFixture.increment(handle);
                FenceScenarios.awaitCleanup();
                assertThat(db.number("SELECT count(*) FROM polylock_fence")).isZero();
            });
            assertThat(db.number("SELECT n FROM counter")).isEqualTo(1);
        }
    }

    @Test
    void anotherProductIsRefused() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url());
                Connection h2 = DriverManager.getConnection("jdbc:h2:mem:")) {
            h2.setAutoCommit(false);
            assertThat(Fence.supports(h2)).isFalse();
            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(() -> db.fence.claim(h2, PATIENCE, List.of(db.lease("a"))))
                    .withMessageContaining("needs PostgreSQL, MySQL or MariaDB");
        }
    }

    @Test
    void aClaimOfALongJobDoesNotPassAllOldVersionsOfItsRow() throws InterruptedException {
        try (PostgresServer server = PostgresServer.start();
                FenceFixture db = new FenceFixture(server.url())) {
            Lease lease = db.lease("job");
            Handle transaction = db.begin();
            String pages = "SELECT pg_stat_get_xact_blocks_fetched('polylock_fence'::regclass)";
            IntStream.range(0, 3_000).forEach(item -> db.claim(transaction, lease));
            long before = FenceFixture.number(transaction, pages);

            IntStream.range(0, 100).forEach(item -> db.claim(transaction, lease));

            assertThat(FenceFixture.number(transaction, pages) - before).isBetween(100L, 1_000L);
        }
    }
}
