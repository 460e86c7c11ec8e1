// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.TTL;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.Internals;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.JdbcOptions;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.support.Retention;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Wrong, changed and emptied lock tables, and the cleanup. */
class LockTableIT {

    private static final String NAME = "orders/42";

    private static PostgresServer server;
    private static Connection admin;

    private HikariDataSource pool;
    private JdbcLockBackend backend;

    @BeforeAll
    static void start() throws SQLException {
        server = PostgresServer.start();
        admin = server.connectAsAdmin();
    }

    @AfterAll
    static void stop() throws SQLException {
        admin.close();
        server.close();
    }

    @BeforeEach
    void open() {
        pool = new HikariDataSource();
        pool.setJdbcUrl(server.url());
        pool.setMaximumPoolSize(8);
        backend = JdbcLockBackend.of(pool);
        backend.createTable();
    }

    @AfterEach
    void close() throws SQLException {
        backend.close();
        pool.close();
        execute("DROP TABLE IF EXISTS public.polylock, public.polylock_other");
    }

    @Test
    void aMissingTableIsRefusedAndNotContended() throws SQLException {
        execute("DROP TABLE public.polylock");
        assertRefused(
                () -> backend.tryAcquire(fresh(NAME)),
                "has no table public.polylock; this creates it:",
                "CREATE TABLE IF NOT EXISTS \"public\".\"polylock\"");

        backend.createTable();

        assertThat(token(backend.tryAcquire(fresh(NAME)))).isPositive();
    }

    @Test
    void aTableWithoutItsPrimaryKeyIsRefused() throws SQLException {
        execute("ALTER TABLE public.polylock DROP CONSTRAINT polylock_pkey");
        assertRefused(() -> backend.tryAcquire(fresh(NAME)), "with the wrong structure");
    }

    @Test
    void aViewOfAnUnloggedTableIsRefused() throws SQLException {
        execute("ALTER TABLE public.polylock RENAME TO volatile; ALTER TABLE public.volatile SET UNLOGGED;"
                + " CREATE VIEW public.polylock AS TABLE public.volatile");
        try {
            assertRefused(() -> backend.tryAcquire(fresh(NAME)), "ALTER TABLE public.volatile SET LOGGED");
        } finally {
            execute("DROP TABLE public.volatile CASCADE");
        }
    }

    @Test
    void anUnloggedTableIsRefusedUntilItIsCorrected() throws SQLException {
        execute("ALTER TABLE public.polylock SET UNLOGGED");
        assertRefused(
                () -> backend.tryAcquire(fresh(NAME)),
                "is UNLOGGED; this corrects it: ALTER TABLE public.polylock SET LOGGED");

        execute("ALTER TABLE public.polylock SET LOGGED");

        assertThat(token(backend.tryAcquire(fresh(NAME)))).isPositive();
    }

    @Test
    void leasesOfATruncatedTableAreLostAndTokensStillGrow() throws SQLException {
        LockRequest holder = fresh(NAME);
        long before = token(backend.tryAcquire(holder));

        execute("TRUNCATE public.polylock");

        assertThat(backend.renew(holder)).isEqualTo(Ownership.ABSENT);
        assertThat(backend.release(holder)).isEqualTo(Ownership.ABSENT);
        assertThat(token(backend.tryAcquire(fresh(NAME)))).isGreaterThan(before);
    }

    @Test
    void locksInDifferentTablesAreIndependent() throws SQLException {
        try (JdbcLockBackend otherTable =
                JdbcLockBackend.of(pool, JdbcOptions.DEFAULTS.withTable("public.polylock_other"))) {
            otherTable.createTable();
            assertThat(token(backend.tryAcquire(fresh(NAME)))).isPositive();
            assertThat(token(otherTable.tryAcquire(fresh(NAME)))).isPositive();
            contended(otherTable.tryAcquire(fresh(NAME)));
        }
    }

    @Test
    void locksNeedNoRightsExceptOnTheRows() throws SQLException {
        execute("DROP TABLE public.polylock");
        try (Statement statement = admin.createStatement()) {
            statement.execute(TableCreation.statement(LockTable.of("polylock")));
        }
        execute("GRANT SELECT, INSERT, UPDATE, DELETE ON public.polylock TO polylock");
        LockRequest holder = fresh(NAME);
        assertThat(token(backend.tryAcquire(holder))).isPositive();
        assertThat(backend.renew(holder)).isEqualTo(Ownership.HELD);
        assertThat(inspection().inspect(holder.name(), TTL)).isPresent();
        assertThat(backend.release(holder)).isEqualTo(Ownership.HELD);
        assertThat(Internals.deleteIdleRows(backend, Duration.ZERO)).isEqualTo(1);
    }

    @Test
    void aLockThatAnotherClientAcquiredAfterOurReleaseIsContendedAndUnchanged() throws SQLException {
        assertAcquiresAndReleases(backend);
        try (JdbcLockBackend other = JdbcLockBackend.of(pool)) {
            LockRequest holder = fresh(NAME);
            assertThat(token(other.tryAcquire(holder))).isPositive();
            String before = query("SELECT lock::text FROM public.polylock AS lock");

            assertThat(contended(backend.tryAcquire(fresh(NAME))).freeIn().orElseThrow())
                    .isBetween(TTL.minusSeconds(10), TTL);

            assertThat(query("SELECT lock::text FROM public.polylock AS lock")).isEqualTo(before);
            assertThat(other.release(holder)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aLockIsFreeAfterAnotherClientLetItsLeaseExpire() throws SQLException {
        assertAcquiresAndReleases(backend);
        putExpiryTime("now()");
        assertAcquiresAndReleases(backend);
    }

    @Test
    void aRepeatedRequestAfterTheExpiryGetsANewLease() throws SQLException {
        LockRequest request = fresh("Aa");
        long first = token(backend.tryAcquire(request));
        execute("UPDATE public.polylock SET expires_at = now()");
        // a lock whose name has the same hash, so that the first lock seems to be released
        LockRequest twin = fresh("BB");
        assertThat(token(backend.tryAcquire(twin))).isPositive();
        assertThat(backend.release(twin)).isEqualTo(Ownership.HELD);

        assertThat(token(backend.tryAcquire(request))).isGreaterThan(first);

        assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
    }

    @Test
    void aReleasedLockIsFreeAfterItsRowWasDeleted() throws SQLException {
        assertAcquiresAndReleases(backend);
        execute("DELETE FROM public.polylock");
        assertAcquiresAndReleases(backend);
    }

    @ParameterizedTest
    @ValueSource(strings = {"'-infinity'", "now() - interval '1 year'"})
    void aLockWithAnyPastExpiryTimeIsFree(String end) throws SQLException {
        putExpiryTime(end);
        assertThat(token(backend.tryAcquire(fresh(NAME)))).isPositive();
    }

    @Test
    void aLockWithoutExpiryTimeIsContendedAndCanBeRevoked() throws SQLException {
        putExpiryTime("'infinity'");
        assertThat(contended(backend.tryAcquire(fresh(NAME))).freeIn()).isEmpty();
        assertThat(inspection().inspect(new LockName(NAME), TTL).orElseThrow().remaining())
                .isEmpty();
        assertThat(inspection().revoke(new LockName(NAME), TTL)).isPresent();
        assertThat(token(backend.tryAcquire(fresh(NAME)))).isPositive();
    }

    /** The manager rejects this limit before it calls the backend. */
    @Test
    void aPageLimitOfZeroIsRejected() {
        assertThatThrownBy(() -> inspection().list(Optional.empty(), 0, TTL))
                .isInstanceOf(IllegalArgumentException.class);
    }

    /** The server keeps the plans of statements, and a plan for a table with a few rows would read all of them. */
    @Test
    void noStatementReadsTheWholeTableAfterItHasGrown() throws SQLException {
        try (LockBackend byUrl = PatientUrl.backend(server.url() + "&polylock.pool=1")) {
            acquireAndRelease(byUrl, 20, 3);
            execute("VACUUM (ANALYZE) public.polylock");
            acquireAndRelease(byUrl, 20, 3);
            acquireAndRelease(byUrl, 200, 200);
        }
        // a session reports its statistics when it ends
        Eventually.until(Duration.ofSeconds(20), LockTableIT::areStatisticsReported);
        assertThat(Integer.parseInt(query("SELECT seq_tup_read FROM pg_stat_user_tables")))
                .as("rows that were read without the index")
                .isLessThan(200);
    }

    @Test
    void theCleanupDeletesOnlyRowsThatWereIdleForTheRetentionTime() throws SQLException {
        LockRequest held = fresh("held");
        LockRequest released = fresh("released");
        LockRequest recent = fresh("recent");
        for (LockRequest each : List.of(held, released, recent)) {
            assertThat(token(backend.tryAcquire(each))).isPositive();
        }
        assertThat(backend.release(released)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(recent)).isEqualTo(Ownership.HELD);
        execute("UPDATE public.polylock SET token = token - 7200000000, expires_at = expires_at - interval '2 hours'"
                + " WHERE name = 'released'");
        execute("INSERT INTO public.polylock SELECT 'from the future', NULL, '', 4102444800000000,"
                + " now() - interval '2 hours', now() - interval '2 hours'");

        assertThat(Internals.deleteIdleRows(backend, Retention.DEFAULT.duration()))
                .isEqualTo(1);

        assertThat(query("SELECT string_agg(name, ',' ORDER BY name) FROM public.polylock"))
                .isEqualTo("from the future,held,recent");
    }

    @Test
    void theCleanupDeletesMoreThanOneBatch() throws SQLException {
        execute("INSERT INTO public.polylock SELECT 'n' || i, NULL, '', 1, now(), now() - interval '2 hours'"
                + " FROM generate_series(1, 2500) AS i");
        assertThat(Internals.deleteIdleRows(backend, Retention.DEFAULT.duration()))
                .isEqualTo(2_500);
        assertThat(query("SELECT count(*) FROM public.polylock")).isEqualTo("0");
    }

    @Test
    void locksCanBeAcquiredDuringACleanup() throws Exception {
        execute("INSERT INTO public.polylock SELECT 'n' || i, NULL, '', 1, now(), now() - interval '2 hours'"
                + " FROM generate_series(1, 1000) AS i");
        ExecutorService threads = Executors.newFixedThreadPool(6);
        try {
            List<Future<Integer>> all = new ArrayList<>();
            for (int cleaner = 0; cleaner < 2; cleaner++) {
                all.add(threads.submit(() -> (int) Internals.deleteIdleRows(backend, Retention.DEFAULT.duration())));
            }
            for (int client = 0; client < 4; client++) {
                int first = client;
                all.add(threads.submit(() -> {
                    for (int i = first; i < 1_000; i += 4) {
                        LockRequest request = fresh("n" + i);
                        assertThat(backend.tryAcquire(request)).isInstanceOf(Acquisition.Granted.class);
                        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
                    }
                    return 0;
                }));
            }
            for (Future<Integer> each : all) {
                assertThat(each.get(60, TimeUnit.SECONDS)).isNotNegative();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private Inspection inspection() {
        return backend.feature(Inspection.class).orElseThrow();
    }

    private static boolean areStatisticsReported() {
        try {
            return query("SELECT n_tup_upd > 200 FROM pg_stat_user_tables").equals("t");
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void acquireAndRelease(LockBackend on, int rounds, int names) {
        for (int i = 0; i < rounds; i++) {
            LockRequest request = fresh("n" + i % names);
            assertThat(token(on.tryAcquire(request))).isPositive();
            assertThat(on.release(request)).isEqualTo(Ownership.HELD);
        }
    }

    private static void assertAcquiresAndReleases(JdbcLockBackend on) {
        LockRequest request = fresh(NAME);
        assertThat(token(on.tryAcquire(request))).isPositive();
        assertThat(on.release(request)).isEqualTo(Ownership.HELD);
    }

    private static void putExpiryTime(String end) throws SQLException {
        execute("INSERT INTO public.polylock VALUES ('" + NAME + "', 'another owner', '', 1, now(), " + end + ")"
                + " ON CONFLICT (name) DO UPDATE SET owner = excluded.owner, expires_at = excluded.expires_at");
    }

    private static void assertRefused(ThrowingCallable operation, String... parts) {
        assertThatThrownBy(operation)
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED))
                .hasMessageContainingAll(parts);
    }

    private static void execute(String command) throws SQLException {
        try (Statement statement = admin.createStatement()) {
            statement.execute(command);
        }
    }

    private static String query(String query) throws SQLException {
        try (Statement statement = admin.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            return Optional.ofNullable(row.next() ? row.getString(1) : null).orElse("");
        }
    }
}
