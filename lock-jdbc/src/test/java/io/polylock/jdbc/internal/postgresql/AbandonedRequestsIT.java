// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.JdbcLockBackendFactory;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Requests whose callers no longer wait for the answer leave no busy process on the server. */
@Tag("gate")
class AbandonedRequestsIT {

    private static final int POOL = 4;
    private static final int THREADS = 8;
    private static final int REQUESTS = 40;
    private static final Duration SHORT = Duration.ofMillis(150);

    private static PostgresServer server;
    private static Admin admin;

    /**
     * The two kinds of backend. The {@code lock_timeout} with which sessions of the backend's own pool start is longer than these requests.
     */
    enum Connections {
        BY_URL {
            @Override
            LockBackend open() {
                return AbandonedRequestsIT.open();
            }
        },
        BY_POOL {
            @Override
            LockBackend open() {
                HikariDataSource pool = new HikariDataSource();
                pool.setJdbcUrl(server.url());
                pool.setMaximumPoolSize(POOL);
                pools.add(pool);
                return JdbcLockBackend.of(pool);
            }
        };

        abstract LockBackend open();
    }

    private static final List<HikariDataSource> pools = new ArrayList<>();

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        admin = Admin.of(server);
        open().close();
    }

    @AfterEach
    void closePools() {
        pools.forEach(HikariDataSource::close);
        pools.clear();
    }

    @AfterAll
    static void stop() {
        admin.close();
        server.close();
    }

    @ParameterizedTest
    @EnumSource(Connections.class)
    void aLockedTableOccupiesNoMoreProcessesThanThePoolHasConnections(Connections connections) throws Exception {
        try (LockBackend backend = connections.open();
                Admin migration = Admin.of(server)) {
            LockRequest before = fresh("before");
            assertThat(token(backend.tryAcquire(before))).isPositive();
            migration.run("BEGIN", "LOCK TABLE public.polylock IN SHARE MODE");

            // more than POOL, because of the migration, the listener, and processes that end while others start
            assertThat(mostProcessesDuring(backend)).isBetween(2, 2 * POOL + 2);

            Eventually.until(Duration.ofSeconds(20), () -> waiting().equals("0"));
            migration.run("COMMIT");
            assertThat(backend.release(before)).isEqualTo(Ownership.HELD);
            assertThat(admin.ask("SELECT count(*) FROM public.polylock WHERE owner IS NOT NULL AND name LIKE 'job/%'"))
                    .as("requests that were applied later")
                    .isEqualTo("0");
        }
    }

    @ParameterizedTest
    @EnumSource(Connections.class)
    void aCommitThatWaitsForALostStandbyIsUnknownAndIsCancelled(Connections connections) {
        try (LockBackend backend = connections.open()) {
            LockRequest first = fresh("synchronous");
            assertThat(token(backend.tryAcquire(first))).isPositive();
            assertThat(backend.release(first)).isEqualTo(Ownership.HELD);
            admin.run("ALTER SYSTEM SET synchronous_standby_names = 'lost'", "SELECT pg_reload_conf()");
            try {
                // the server applies its new settings after a moment
                List<LockRequest> unknown = new ArrayList<>();
                Eventually.until(Duration.ofSeconds(20), () -> {
                    LockRequest request = fresh(connections + "/" + UUID.randomUUID());
                    LockBackendException failure = failure(backend, request.withAnswerWithin(SHORT));
                    if (failure != null && failure.outcome() == Outcome.UNKNOWN) {
                        unknown.add(request);
                    } else if (failure != null) { // there was no connection within the timeout
                        assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
                        assertThat(admin.ask("SELECT count(*) FROM public.polylock WHERE name = '"
                                        + request.name().value() + "'"))
                                .as(failure.getMessage())
                                .isEqualTo("0");
                    }
                    return unknown.size() >= 2 * POOL;
                });
                Eventually.until(
                        Duration.ofSeconds(20),
                        () -> admin.ask("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
                                .equals("0"));
                contended(backend.tryAcquire(fresh(unknown.get(0).name().value())));
            } finally {
                admin.run("ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()");
            }
        }
    }

    /** The limit of the backend applies, because this data source is no pool. */
    @Test
    void statementsOnALockedTableAreCancelledForAnyDataSource() throws Exception {
        PGSimpleDataSource plain = new PGSimpleDataSource();
        plain.setURL(server.url());
        try (LockBackend backend = JdbcLockBackend.of(plain);
                Admin migration = Admin.of(server)) {
            migration.run("BEGIN", "LOCK TABLE public.polylock IN SHARE MODE");
            assertThat(mostProcessesDuring(backend)).isLessThanOrEqualTo(2 * THREADS + 2);
            Eventually.until(Duration.ofSeconds(20), () -> waiting().equals("0"));
            migration.run("ROLLBACK");
        }
    }

    private static int mostProcessesDuring(LockBackend backend) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try {
            List<Future<LockBackendException>> all = new ArrayList<>();
            for (int i = 0; i < REQUESTS; i++) {
                LockRequest request = fresh("job/" + i).withAnswerWithin(SHORT);
                all.add(threads.submit(() -> failure(backend, request)));
            }
            int most = 0;
            for (Future<LockBackendException> each : all) {
                while (!each.isDone()) {
                    most = Math.max(most, admin.clientProcesses());
                }
                assertThat(each.get(20, TimeUnit.SECONDS)).isNotNull();
            }
            return most;
        } finally {
            threads.shutdownNow();
        }
    }

    private static LockBackendException failure(LockBackend backend, LockRequest request) {
        return catchThrowableOfType(LockBackendException.class, () -> backend.tryAcquire(request));
    }

    private static String waiting() {
        return admin.ask("SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'");
    }

    private static LockBackend open() {
        return new JdbcLockBackendFactory()
                .open(BackendUrl.parse(server.url() + "&polylock.createTable=true&polylock.pool=" + POOL));
    }
}
