// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/** Clients delete the rows that were unused for their retention, however long they live. */
class RetentionIT {

    private static final Duration LONG = Duration.ofSeconds(30);

    @Test
    void shortLivedAndRunningClientsDeleteOnlyRowsThatAreOlderThanTheirRetention() {
        try (PostgresServer server = PostgresServer.start();
                Admin admin = Admin.of(server)) {
            PatientUrl.backend(server.url() + "&polylock.createTable=true").close();
            admin.run(
                    "INSERT INTO public.polylock SELECT age, NULL, 'idle', 1, now(), now() - age::interval FROM unnest('{2h,30min}'::text[]) AS age");
            LongSupplier idleRows = () -> admin.number("SELECT count(*) FROM public.polylock WHERE label = 'idle'");

            until(LONG, () -> {
                try (LockBackend job = PatientUrl.backend(server.url())) {
                    job.tryAcquire(fresh("held").withAnswerWithin(LONG));
                }
                return idleRows.getAsLong() < 2;
            });
            assertThat(idleRows.getAsLong()).isEqualTo(1);

            try (LockBackend service = PatientUrl.backend(server.url() + "&polylock.retention=1000")) {
                until(LONG, () -> {
                    contended(service.tryAcquire(fresh("held").withAnswerWithin(LONG)));
                    return idleRows.getAsLong() == 0;
                });
            }
        }
    }

    @Test
    void backendsWithOtherSettingsOnOneDataSourceCloseIndependently() {
        try (PostgresServer server = PostgresServer.start();
                HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(server.url());
            JdbcLockBackend original = JdbcLockBackend.of(pool);
            try (JdbcLockBackend kept = original.withRetention(Duration.ofDays(1))) {
                original.withPollInterval(Duration.ofSeconds(1)).close();
                original.createTable();
                original.close();

                assertThat(kept.tryAcquire(fresh("job").withAnswerWithin(LONG)))
                        .isInstanceOf(Acquisition.Granted.class);
            }
        }
    }

    @Test
    void aShortLivedClientReachesIdleRowsBehindManyThatAreInUse() {
        try (PostgresServer server = PostgresServer.start();
                Admin admin = Admin.of(server)) {
            PatientUrl.backend(server.url() + "&polylock.createTable=true").close();
            admin.run(
                    "INSERT INTO public.polylock SELECT 'a' || n, NULL, '', 1, now(), now() FROM generate_series(1, 100000) AS n");
            admin.run("INSERT INTO public.polylock VALUES ('z', NULL, 'idle', 1, now(), now() - interval '2h')");

            until(LONG, () -> {
                try (LockBackend job = PatientUrl.backend(server.url())) {
                    job.tryAcquire(fresh("job").withAnswerWithin(LONG));
                }
                return admin.number("SELECT count(*) FROM public.polylock WHERE name = 'z'") == 0;
            });
        }
    }
}
