// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.ReaderScenarios;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hand-written lock code and Polylock exclude each other on one table, by the SQL of {@code docs/migrating-a-lock-table.md}. */
@Tag("gate")
class MigrationIT {

    private static final Pattern SQL = Pattern.compile("```sql\n(.*?)```", Pattern.DOTALL);
    private static final String NAME = "orders/42";

    private PostgresServer server;
    private OldProgram old;
    private JdbcLockBackend backend;

    /** Keeps its connection and its prepared statements during the migration, as a running program does. */
    private record OldProgram(
            Connection connection,
            PreparedStatement acquiring,
            PreparedStatement renewing,
            PreparedStatement releasing,
            PreparedStatement inspecting) {

        static OldProgram on(Connection connection, List<String> statements) throws SQLException {
            return new OldProgram(
                    connection,
                    connection.prepareStatement(statements.get(2)),
                    connection.prepareStatement(statements.get(3)),
                    connection.prepareStatement(statements.get(4)),
                    connection.prepareStatement(statements.get(5)));
        }

        boolean acquire(String name, String owner) throws SQLException {
            return changes(acquiring, name, owner);
        }

        boolean renew(String name, String owner) throws SQLException {
            return changes(renewing, name, owner);
        }

        boolean release(String name, String owner) throws SQLException {
            return changes(releasing, name, owner);
        }

        /** The owner of a lock, empty if it is free. */
        Optional<String> holder(String name) throws SQLException {
            inspecting.setString(1, name);
            try (ResultSet row = inspecting.executeQuery()) {
                return row.next() ? Optional.of(row.getString(1)) : Optional.empty();
            }
        }

        private static boolean changes(PreparedStatement statement, String name, String owner) throws SQLException {
            statement.setString(1, name);
            statement.setString(2, owner);
            return statement.executeUpdate() == 1;
        }
    }

    @BeforeEach
    void migrateWhileTheOldProgramRuns() throws IOException, SQLException {
        List<String> page = page();
        server = PostgresServer.start();
        Admin owner = new Admin(DriverManager.getConnection(server.url()));
        owner.run(page.get(0));
        old = OldProgram.on(DriverManager.getConnection(server.url()), page);
        for (int i = 0; i < 10; i++) { // after five executions the server has prepared the statements
            assertThat(old.acquire(NAME, "old")).isTrue();
            assertThat(old.renew(NAME, "old")).isTrue();
            assertThat(old.holder(NAME)).contains("old");
            assertThat(old.release(NAME, "old")).isTrue();
        }
        assertThat(old.acquire("held before", "old")).isTrue();

        owner.run(page.get(1));

        owner.close();
        backend = PatientUrl.backend(server.url());
    }

    @AfterEach
    void stop() throws SQLException {
        backend.close();
        old.connection().close();
        server.close();
    }

    @Test
    void aLeaseOfTheOldProgramStaysValid() throws SQLException {
        contended(backend.tryAcquire(fresh("held before")));
        assertThat(old.renew("held before", "old")).isTrue();
        contended(backend.tryAcquire(fresh("held before")));

        assertThat(old.release("held before", "old")).isTrue();

        assertThat(token(backend.tryAcquire(fresh("held before")))).isPositive();
    }

    @Test
    void theOldProgramRespectsLocksOfPolylock() throws SQLException {
        LockRequest request = fresh(NAME);
        assertThat(token(backend.tryAcquire(request))).isPositive();

        assertThat(old.acquire(NAME, "old")).isFalse();
        assertThat(old.renew(NAME, "old")).isFalse();
        assertThat(old.release(NAME, "old")).isFalse();
        assertThat(old.holder(NAME)).contains(request.owner().value());

        assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
        assertThat(old.holder(NAME)).isEmpty();
        assertThat(old.acquire(NAME, "old")).isTrue();
    }

    @Test
    void tokensGrowAcrossLeasesOfTheOldProgram() throws SQLException {
        long last = 0;
        for (int round = 0; round < 5; round++) {
            LockRequest request = fresh(NAME);
            long token = token(backend.tryAcquire(request));
            assertThat(token).isGreaterThan(last);
            last = token;
            assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
            assertThat(old.acquire(NAME, "old")).isTrue();
            contended(backend.tryAcquire(fresh(NAME)));
            assertThat(backend.release(request)).isEqualTo(Ownership.OTHER_OWNER);
            if (round % 2 == 0) {
                assertThat(old.release(NAME, "old")).isTrue();
            } else {
                expire();
            }
        }
    }

    @Test
    void anExpiredLeaseIsReplacedByTheNextRequest() throws SQLException {
        LockRequest request = fresh(NAME);
        assertThat(token(backend.tryAcquire(request))).isPositive();
        expire();
        assertThat(old.acquire(NAME, "old")).isTrue();
        assertThat(backend.renew(request)).isEqualTo(Ownership.OTHER_OWNER);
        expire();
        assertThat(token(backend.tryAcquire(request))).isPositive();
        assertThat(old.renew(NAME, "old")).isFalse();
    }

    /** The reason why the page demands an owner column. */
    @Test
    void aHolderThatWritesNoOwnerDoesNotExcludePolylock() {
        LockRequest earlier = fresh(NAME);
        assertThat(token(backend.tryAcquire(earlier))).isPositive();
        assertThat(backend.release(earlier)).isEqualTo(Ownership.HELD);
        try (Admin admin = Admin.of(server)) {
            admin.run("UPDATE public.locks SET expires_at = now() + interval '1 hour'");
        }

        assertThat(token(backend.tryAcquire(fresh(NAME)))).isPositive();
    }

    @Test
    void everyOperationWorksOnTheMigratedTable() throws Exception {
        assertThat(old.release("held before", "old")).isTrue();
        AllOperations.assertWorkWithoutReaders(backend);
    }

    @Test
    void readersAreRefusedUntilTheLastStep() throws IOException {
        ReaderScenarios scenarios = new ReaderScenarios(backend, NAME);
        LockBackendException refusal = failure(() -> scenarios.readers().tryAcquire(fresh(NAME)));
        assertThat(refusal.outcome()).isEqualTo(LockBackendException.Outcome.REFUSED);
        assertThat(refusal).hasMessageEndingWith("\nALTER TABLE \"public\".\"polylock\" ALTER owner TYPE text");

        try (Admin admin = Admin.of(server)) {
            admin.run(page().get(6));
        }

        scenarios.everyOperationWorks();
    }

    private void expire() {
        try (Admin admin = Admin.of(server)) {
            admin.run("UPDATE public.polylock SET expires_at = now() - interval '1 second'");
        }
    }

    /** Returns the SQL of the page: the old table, the migration, four statements of the old program, and the last step. */
    private static List<String> page() throws IOException {
        String text =
                Files.readString(Path.of(System.getProperty("polylock.root"), "docs", "migrating-a-lock-table.md"));
        List<String> statements =
                SQL.matcher(text).results().map(found -> found.group(1)).toList();
        assertThat(statements).hasSize(7);
        return statements;
    }
}
