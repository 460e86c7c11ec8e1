// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockMode;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.ReaderScenarios;
import io.polylock.jdbc.SharedReaderScenarios;
import io.polylock.jdbc.internal.postgresql.sql.Parameters;
import io.polylock.jdbc.internal.postgresql.sql.ReadSql;
import io.polylock.jdbc.internal.postgresql.sql.RowReader;
import io.polylock.jdbc.internal.postgresql.sql.SqlFragments;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Readers share statements as exclusive locks do. */
class SharedReadersIT {

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start();

    @AutoClose
    private final Admin admin = Admin.of(SERVER);

    private final ServerProxy proxy = ServerProxy.to(SERVER);
    private final LockBackend backend = PatientUrl.backend(proxy.url());

    @BeforeEach
    void createTable() {
        ((JdbcLockBackend) backend).createTable();
    }

    @AfterEach
    void close() {
        backend.close();
        proxy.close();
        admin.run("DROP TABLE public.polylock");
    }

    @Test
    void readersOfOneLockEnterAndLeaveTogether() {
        scenarios().readersOfOneLockEnterAndLeaveTogether();
    }

    @Test
    void readersAndWritersOfManyLocksShareStatements() {
        scenarios().readersAndWritersOfManyLocksShareStatements();
    }

    @Test
    void aGroupLastsAsLongAsEachReaderThatItAdmits() {
        scenarios().aGroupLastsAsLongAsEachReaderThatItAdmits();
    }

    @Test
    void aBatchRenewsEachReaderOfALock() {
        scenarios().aBatchRenewsEachReaderOfALock();
    }

    @Test
    void aLockedRowFailsNoOtherReader() {
        try (Admin blocker = Admin.of(SERVER)) {
            scenarios()
                    .aLockedRowFailsNoOtherReader(
                            () -> blocker.run("BEGIN", "SELECT FROM polylock WHERE name = 'a' FOR UPDATE"));
        }
    }

    @Test
    void batchesOfTwoClientsInOppositeOrdersSucceed() {
        try (LockBackend other = PatientUrl.backend(SERVER.url())) {
            scenarios().batchesOfTwoClientsInOppositeOrdersSucceed(other);
        }
    }

    /** The other clients of a busy group keep its row locked for longer than a batch usually waits. */
    @Test
    void aBatchOfOneBusyGroupWaitsForItsTurn() {
        List<LockRequest> readers = Stream.of("a", "a")
                .map(name -> fresh(name).withMode(LockMode.READ))
                .toList();
        readers.forEach(reader -> token(backend.tryAcquire(reader)));
        String waitsLong =
                "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND now() - query_start > interval '0.3 s'";
        try (Admin busy = Admin.of(SERVER)) {
            busy.run("BEGIN", "SELECT FROM polylock FOR UPDATE");
            CompletableFuture<Void> commit = CompletableFuture.runAsync(
                    () -> {
                        Eventually.until(Duration.ofSeconds(30), () -> admin.number(waitsLong) > 0);
                        busy.run("COMMIT");
                    },
                    task -> new Thread(task).start());

            // A pause of this JVM may make a wait end before the commit.
            BatchRenewal renewal = backend.feature(BatchRenewal.class).orElseThrow();
            RenewResult renewed = new RenewResult.Answered(Ownership.HELD);
            Eventually.until(
                    Duration.ofSeconds(30), () -> renewal.renewAll(readers).equals(List.of(renewed, renewed)));
            assertThat(commit).succeedsWithin(Duration.ofSeconds(30));
        }
    }

    /** The server computes each row a second time, and then reaches parts of the statement that it has skipped before. */
    @Test
    void aSharedReleaseKeepsReadersThatJoinWhileItWaits() throws SQLException {
        List<LockRequest> leaving = Stream.of("a", "b", "c")
                .map(name -> fresh(name).withMode(LockMode.READ))
                .toList();
        leaving.forEach(reader -> token(backend.tryAcquire(reader)));
        String entry = " " + ReaderScenarios.entries(0, 1, 4_000_000_000_000_000L);
        var parsed = NamedStatement.Parsed.of(SqlFragments.expand(ReadSql.CHANGE, LockTable.of("polylock")));
        Map<String, Object> parameters = Parameters.toChange(leaving, reader -> 0L);
        try (Admin joining = Admin.of(SERVER);
                Connection connection = SERVER.connectAsAdmin()) {
            joining.run("BEGIN", "UPDATE polylock SET owner = owner || '" + entry + "'");
            CompletableFuture<Void> commit = CompletableFuture.runAsync(
                    () -> {
                        Eventually.until(
                                Duration.ofSeconds(30),
                                () -> admin.number("SELECT count(*) FROM pg_locks WHERE NOT granted") == 1);
                        joining.run("COMMIT");
                    },
                    task -> new Thread(task).start());

            NamedStatement change = new NamedStatement(connection, parsed, Deadline.in(Duration.ofMinutes(1)));
            assertThat(change.rows(parameters, RowReader::ownership))
                    .containsExactly(Ownership.HELD, Ownership.HELD, Ownership.HELD);
            commit.join();
        }
        assertThat(admin.ask("SELECT string_agg(substr(owner, 33), '') FROM polylock"))
                .isEqualTo(entry.repeat(3));
    }

    private SharedReaderScenarios scenarios() {
        return new SharedReaderScenarios(
                backend, proxy, name -> admin.ask("SELECT owner FROM polylock WHERE name = '" + name + "'"));
    }
}
