// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.jdbc.FenceFixture.PATIENCE;
import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.servers.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    private static void failAfterAWrite(Connection connection) throws SQLException {
        FenceFixture.addOne(connection);
        assertThatExceptionOfType(SQLException.class).isThrownBy(() -> PlainSql.execute(connection, "SELECT 1 / 0"));
    }

    @Test
    void theCommitOfAnAbortedTransactionIsARollbackAsWithoutTheFence() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            db.fence.run(db.locks.lock("a"), PATIENCE, connection -> {
                failAfterAWrite(connection);
                assertThat(Fence.isReadOnly(connection)).isTrue();
            });

            assertThat(db.counter()).isZero();
        }
    }

    /** The driver sets no savepoint for the fetch of a cursor, and returns to the last one when the next statement fails. */
    @ParameterizedTest
    @ValueSource(strings = {"always", "conservative", "never"})
    void aTransactionThatTheDriverRevivesCannotCommitUnconfirmed(String autosave) throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url() + "&autosave=" + autosave)) {
            Connection connection = db.connect(TRANSACTION_READ_COMMITTED);
            Lease lease = db.lease("a");

            var _ = catchThrowable(() -> db.fence.run(connection, PATIENCE, List.of(lease), _ -> {
                db.overtake("a");
                FenceFixture.write(connection, 100);
                try (Statement cursor = connection.createStatement()) {
                    cursor.setFetchSize(1);
                    RowMapper<Long> numbers = row -> row.getLong(1);
                    ResultSet rows = cursor.executeQuery("SELECT 1 / (2 - n) FROM generate_series(1, 2) AS n");
                    assertThatExceptionOfType(SQLException.class).isThrownBy(() -> numbers.readAll(rows));
                }
            }));

            assertThat(db.counter()).isOne();
        }
    }

    @Test
    void aTransactionThatHasReturnedToASavepointIsConfirmed() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            assertThatExceptionOfType(LeaseLostException.class)
                    .isThrownBy(
                            () -> db.fence.run(db.locks.lock("a").withTtl(FenceFixture.TTL), PATIENCE, connection -> {
                                db.overtake("a");
                                FenceFixture.write(connection, 100);
                                Savepoint savepoint = connection.setSavepoint();
                                failAfterAWrite(connection);
                                connection.rollback(savepoint);
                            }));

            assertThat(db.counter()).isOne();
        }
    }

    @Test
    void aChangedSearchPathNamesItsRemedy() throws Exception {
        try (FenceFixture db = new FenceFixture(SERVER.url())) {
            Fence.Action<RuntimeException> work = connection -> {
                FenceFixture.addOne(connection);
                PlainSql.execute(connection, "SET LOCAL search_path TO tenant");
            };

            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(() -> db.fence.run(db.locks.lock("a"), PATIENCE, work))
                    .withMessageContainingAll("search_path", "withTable", "polylock.fence-table");
            db.fence.withTable("public.polylock_fence").run(db.locks.lock("a"), PATIENCE, work);

            assertThat(db.counter()).isOne();
        }
    }
}
