// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.RecordingSignalListener.watch;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.Internals;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.JdbcOptions;
import io.polylock.jdbc.ReaderScenarios;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.PostgresServerOptions;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The server keeps the plans of statements. Those that it made for a small table must not read all rows after the table has grown. */
class QueryPlansIT {

    private static final int ROWS = 5_000;
    private static final Duration WAIT = Duration.ofSeconds(30);

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start(
            PostgresServerOptions.DEFAULTS.with("autovacuum=off").with("plan_cache_mode=force_generic_plan"));

    @AutoClose
    private final Admin admin = Admin.of(SERVER);

    @Test
    void statementsOnTheOwnPoolReadOnlyTheirRows() {
        try (LockBackend backend =
                PatientUrl.backend(SERVER.url() + "&prepareThreshold=1&polylock.pool=1&polylock.table=own")) {
            useWhileTheTableGrows((JdbcLockBackend) backend, "own");
        }
        assertOnlyTheCleanupReadAllRows("own");
    }

    @Test
    void statementsOnAPoolOfTheApplicationReadOnlyTheirRows() {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(SERVER.url() + "&prepareThreshold=1&stringtype=unspecified");
            pool.setMaximumPoolSize(2);
            try (JdbcLockBackend backend = JdbcLockBackend.of(pool, JdbcOptions.DEFAULTS.withTable("shared"))) {
                useWhileTheTableGrows(backend, "shared");
            }
        }
        assertOnlyTheCleanupReadAllRows("shared");
    }

    private void useWhileTheTableGrows(JdbcLockBackend backend, String table) {
        backend.createTable();
        use(backend, table);
        admin.run("VACUUM ANALYZE " + table);
        use(backend, table);
        admin.run("INSERT INTO " + table + " (name, label, token, acquired_at, expires_at)"
                + " SELECT 'a' || i, '', 1, now(), now() FROM generate_series(1, " + ROWS + ") AS i");
        use(backend, table);
    }

    private void use(JdbcLockBackend backend, String table) {
        BatchRenewal batch = backend.feature(BatchRenewal.class).orElseThrow();
        Inspection inspection = backend.feature(Inspection.class).orElseThrow();
        LockRequest lease = fresh("job").withAnswerWithin(WAIT);
        List<LockRequest> renewals = List.of(lease, fresh("free").withAnswerWithin(WAIT));
        assertThat(token(backend.tryAcquire(lease))).isPositive();
        assertThat(backend.renew(lease)).isEqualTo(Ownership.HELD);
        assertThat(batch.renewAll(renewals)).hasOnlyElementsOfType(RenewResult.Answered.class);
        admin.run("BEGIN", "SET LOCAL enable_seqscan = off", "SELECT FROM " + table + " WHERE name = 'job' FOR UPDATE");
        assertThat(batch.renewAll(renewals).get(0)).isInstanceOf(RenewResult.Failed.class);
        admin.run("COMMIT");
        watch(backend, "job", new NoOpSignalListener()).close();
        assertThat(inspection.inspect(lease.name(), WAIT)).isPresent();
        assertThat(inspection.revoke(lease.name(), WAIT)).isPresent();
        assertThat(token(backend.tryAcquire(lease))).isPositive();
        assertThat(backend.release(lease)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(lease)).isEqualTo(Ownership.ABSENT);
        new ReaderScenarios(backend, "job").everyOperationWorks();
        assertThat(Internals.deleteIdleRows(backend, Retention.DEFAULT.duration()))
                .isZero();
    }

    /** The cleanup reads each row twice. */
    private void assertOnlyTheCleanupReadAllRows(String table) {
        // a session reports its statistics when it ends
        Eventually.until(WAIT, () -> admin.clientProcesses() == 0 && rowsRead(table) >= ROWS);
        assertThat(rowsRead(table)).isLessThan(2 * ROWS + 500);
    }

    private int rowsRead(String table) {
        return Integer.parseInt(admin.ask(
                "SELECT seq_tup_read + idx_tup_fetch FROM pg_stat_user_tables WHERE relname = '" + table + "'"));
    }
}
