// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.jdbc.internal.postgresql.sql.Parameters;
import io.polylock.jdbc.internal.postgresql.sql.SqlFragments;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A batch in which each lease has another result. */
class PostgresBatchRenewalIT {

    @Test
    void oneLeaseDoesNotChangeTheResultsOfTheOthers() throws SQLException {
        try (PostgresServer server = PostgresServer.start();
                LockBackend backend = PatientUrl.backend(server.url() + "&polylock.createTable=true");
                Connection admin = server.connectAsAdmin();
                Statement statement = admin.createStatement()) {
            LockRequest first = fresh("first");
            LockRequest locked = fresh("locked");
            LockRequest last = fresh("last");
            for (LockRequest each : List.of(first, locked, last, fresh("taken"))) {
                assertThat(token(backend.tryAcquire(each))).isPositive();
            }
            admin.setAutoCommit(false);
            statement.execute("SELECT FROM public.polylock WHERE name = 'locked' FOR UPDATE");

            List<RenewResult> results = backend.feature(BatchRenewal.class)
                    .orElseThrow()
                    .renewAll(List.of(first, fresh("free"), locked, fresh("taken"), last));

            RenewResult held = new RenewResult.Answered(Ownership.HELD);
            assertThat(results.get(0)).isEqualTo(held);
            assertThat(results.get(1)).isEqualTo(new RenewResult.Answered(Ownership.ABSENT));
            assertThat(results.get(2)).isInstanceOfSatisfying(RenewResult.Failed.class, failed -> {
                LockBackendException failure = failed.failure();
                assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
                assertThat(failure).hasMessageContaining("locked by another transaction");
            });
            assertThat(results.get(3)).isEqualTo(new RenewResult.Answered(Ownership.OTHER_OWNER));
            assertThat(results.get(4)).isEqualTo(held);
            assertThat(results).hasSize(5);
            admin.rollback();
        }
    }

    /** The statement has read the rows before it waits, so the server must check their new versions. */
    @Test
    void aLeaseThatEndsDuringTheStatementIsNotRenewed() throws Exception {
        try (PostgresServer server = PostgresServer.start();
                LockBackend backend = PatientUrl.backend(server.url() + "&polylock.createTable=true");
                Connection admin = server.connectAsAdmin();
                Connection renewing = server.connectAsAdmin()) {
            List<LockRequest> leases = List.of(fresh("first"), fresh("ending"), fresh("last"));
            leases.forEach(lease -> assertThat(token(backend.tryAcquire(lease))).isPositive());
            admin.setAutoCommit(false);
            execute(admin, "SELECT FROM public.polylock FOR UPDATE");
            execute(admin, "UPDATE public.polylock SET owner = NULL WHERE name = 'ending'");

            var parsed =
                    NamedStatement.Parsed.of(SqlFragments.expand(LockSql.RENEW_ALL, LockTable.of("public.polylock")));
            NamedStatement statement = new NamedStatement(renewing, parsed, Deadline.in(Duration.ofMinutes(1)));
            FutureTask<Set<String>> renewed = new FutureTask<>(() -> PostgresBatchRenewal.execute(statement, leases));
            new Thread(renewed).start();
            Eventually.until(Duration.ofSeconds(20), () -> isAnyStatementWaiting(server));
            admin.commit();

            assertThat(renewed.get(20, TimeUnit.SECONDS))
                    .containsExactlyInAnyOrder(Parameters.key(leases.get(0)), Parameters.key(leases.get(2)));
        }
    }

    private static boolean isAnyStatementWaiting(PostgresServer server) {
        try (Connection connection = server.connectAsAdmin();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(
                        "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event_type = 'Lock'")) {
            return row.next() && row.getBoolean(1);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private static void execute(Connection connection, String command) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(command);
        }
    }
}
