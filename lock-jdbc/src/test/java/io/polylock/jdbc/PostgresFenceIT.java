// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.jdbc.FenceFixture.PATIENCE;
import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.servers.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

@Tag("gate")
class PostgresFenceIT {

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start();

    @TestFactory
    Stream<DynamicTest> rules() {
        return FenceScenarios.on(SERVER.url());
    }

    /** With statistics, the planner scans a small table, and a serializable scan conflicts with the writes of all other locks. */
    @Test
    void serializableTransactionsUnderDifferentLocksDoNotConflict() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            Lease a = db.lease("a");
            Lease b = db.lease("b");
            db.claim(a, b);
            db.execute("ANALYZE polylock_fence");
            Connection first = db.begin(TRANSACTION_SERIALIZABLE);
            Connection second = db.begin(TRANSACTION_SERIALIZABLE);

            db.fence.confirm(first, List.of(a));
            db.fence.confirm(second, List.of(b));
            first.commit();

            assertThatCode(second::commit).doesNotThrowAnyException();
        }
    }

    /** A process of an earlier release claims inside its transaction, and relies on the server for a stale snapshot. */
    @Test
    void aTransactionWhoseSnapshotLacksACommitCannotWriteTheRow() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            Connection stale = db.begin(TRANSACTION_REPEATABLE_READ);
            db.fence.run(db.locks.lock("a"), PATIENCE, _ -> FenceFixture.read(stale));

            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() -> PlainSql.execute(stale, "UPDATE polylock_fence SET token = token + 1"))
                    .extracting(SQLException::getSQLState)
                    .isEqualTo("40001");
        }
    }

    @Test
    void theCommitOfALongJobWaitsForTheDisk() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            Lease lease = db.lease("job");
            db.claim(lease);
            db.passTwoHours();
            Connection transaction = db.connect(TRANSACTION_READ_COMMITTED);
            PlainSql.execute(transaction, "SET synchronous_commit = on");
            db.fence.claim(transaction, PATIENCE, List.of(lease));
            transaction.setAutoCommit(false);

            db.fence.confirm(transaction, List.of(lease));

            assertThat(PlainSql.query(transaction, "SHOW synchronous_commit", row -> row.getString(1)))
                    .containsExactly("on");
        }
    }

    @Test
    void anotherProductIsRefused() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url());
                Connection h2 = DriverManager.getConnection("jdbc:h2:mem:")) {
            assertThat(Fence.supports(h2)).isFalse();
            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(() -> db.fence.claim(h2, PATIENCE, List.of(db.lease("a"))))
                    .withMessageContaining("needs PostgreSQL, MySQL or MariaDB");
        }
    }

    @Test
    void aLongJobWithAnOpenCursorLeavesFewVersionsOfItsRow() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            List<Lease> leases = List.of(db.lease("job"));
            FenceFixture.read(db.begin(TRANSACTION_REPEATABLE_READ));
            Connection connection = db.connect(TRANSACTION_READ_COMMITTED);

            for (int item = 0; item < 600; item++) {
                db.fence.run(connection, PATIENCE, leases, _ -> {});
            }

            assertThat(db.number("SELECT pg_relation_size('polylock_fence') / 8192"))
                    .isBetween(1L, 2L);
        }
    }
}
