// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.jdbc.ForgetfulCounter;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.JdbcLockBackendFactory;
import io.polylock.jdbc.Outages;
import io.polylock.jdbc.Pool;
import io.polylock.jdbc.ReaderScenarios;
import io.polylock.servers.PgBouncer;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.RenewResult;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A real PgBouncer that pools by transaction. The system property {@code polylock.pgbouncer.binary} contains its path. */
@Tag("failover")
class PgBouncerIT {

    private static final int CYCLES = 1_000;

    private static PostgresServer server;
    private static PgBouncer proxy;
    private static String url;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        open(server.url() + "&polylock.createTable=true").close();
        try (Admin admin = Admin.of(server)) {
            admin.run("ALTER DATABASE polylock SET default_transaction_isolation = serializable");
        }
        proxy = PgBouncer.start(server, 2);
        url = proxy.urlAt(proxy.port());
    }

    @AfterAll
    static void stop() {
        proxy.close();
        server.close();
    }

    @Test
    void everyOperationWorksThroughTheProxy() {
        try (LockBackend proxied = open(url);
                LockBackend direct = open(server.url())) {
            for (int i = 0; i < CYCLES; i++) {
                LockRequest request = fresh("orders/" + i % 10);
                assertThat(token(proxied.tryAcquire(request))).isPositive();
                contended(direct.tryAcquire(fresh("orders/" + i % 10)));
                assertThat(proxied.renew(request)).isEqualTo(Ownership.HELD);
                assertThat(proxied.release(request)).isEqualTo(Ownership.HELD);
            }
        }
    }

    @Test
    void readersWorkThroughTheProxy() {
        try (LockBackend proxied = open(url)) {
            for (int i = 0; i < 7; i++) {
                new ReaderScenarios(proxied, "read").everyOperationWorks();
            }
        }
    }

    @Test
    void settingsOfAStatementDoNotReachOtherClients() throws SQLException {
        try (LockBackend proxied = open(url);
                Connection other = DriverManager.getConnection(url)) {
            for (int i = 0; i < 20; i++) {
                LockRequest request = fresh("settings");
                assertThat(token(proxied.tryAcquire(request))).isPositive();
                assertThat(query(other, "SHOW lock_timeout")).isEqualTo("0");
                assertThat(query(other, "SHOW enable_seqscan")).isEqualTo("on");
                assertThat(query(other, "SHOW transaction_isolation")).isEqualTo("serializable");
                assertThat(proxied.release(request)).isEqualTo(Ownership.HELD);
            }
        }
    }

    @Test
    void requestsForALockedTableLeaveNoBlockedProcess() {
        try (HikariDataSource pool = new HikariDataSource();
                LockBackend own = open(url);
                LockBackend foreign = JdbcLockBackend.of(pool);
                Admin migration = Admin.of(server)) {
            pool.setJdbcUrl(url);
            for (LockBackend backend : List.of(own, foreign)) {
                BatchRenewal batch = backend.feature(BatchRenewal.class).orElseThrow();
                Inspection inspection = backend.feature(Inspection.class).orElseThrow();
                assertThat(batch.renewAll(List.of(fresh("connect")))).hasSize(1);
                LockRequest request = fresh("blocked").withAnswerWithin(Duration.ofMillis(200));
                migration.run("BEGIN", "LOCK TABLE polylock");

                failure(() -> backend.tryAcquire(request));
                failure(() -> backend.release(request));
                failure(() -> inspection.inspect(request.name(), request.answerWithin()));
                assertThat(batch.renewAll(List.of(request))).hasOnlyElementsOfType(RenewResult.Failed.class);

                Eventually.until(
                        Duration.ofSeconds(5),
                        () -> migration
                                .ask("SELECT count(*) FROM pg_locks WHERE NOT granted")
                                .equals("0"));
                migration.run("COMMIT");
            }
        }
    }

    /** PgBouncer ignores the cancel request of a closed connection, and replaces the session that waits. */
    @Test
    void commitsThatWaitForAStandbyCountAgainstThePool() {
        String waiting = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
        try (Pool.Client client = Pool.OWN.open(url, 3);
                Admin admin = Admin.of(server)) {
            admin.run("ALTER SYSTEM SET synchronous_standby_names = 'lost'", "SELECT pg_reload_conf()");
            try {
                Eventually.until(
                        Outages.PATIENCE,
                        () -> catchThrowable(() -> client.backend().tryAcquire(Outages.unused(Outages.SHORT))) != null);
                IntStream.range(0, 9)
                        .forEach(i -> failure(() -> client.backend().tryAcquire(Outages.unused(Outages.SHORT))));

                assertThat(admin.number(waiting)).isLessThanOrEqualTo(3);
            } finally {
                admin.run("ALTER SYSTEM RESET synchronous_standby_names", "SELECT pg_reload_conf()");
            }
            granted(client.backend(), Outages.unused(Outages.PATIENCE));
        }
    }

    @Test
    void aLoginThatTheProxyRejectsIsRefused() {
        try (LockManager locks = LockManager.open(url.replace("password=example", "password=wrong"))) {
            assertThatThrownBy(() -> locks.lock("job").acquire(Duration.ofSeconds(20)))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED));
        }
    }

    @Test
    void noSessionListensThroughTheProxyAndWaitingCallsPoll() throws Exception {
        try (LockBackend proxied = open(url)) {
            LockRequest request = fresh("listened");
            assertThat(token(proxied.tryAcquire(request))).isPositive();
            ReleaseSignals signals = proxied.feature(ReleaseSignals.class).orElseThrow();
            assertThatThrownBy(() -> signals.watch(request.name(), new NoOpSignalListener(), Duration.ofSeconds(5)))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED))
                    .hasMessageContaining("is reached through a proxy");
            // the next subscription needs no time, because the refusal is known
            assertThatThrownBy(() -> signals.watch(request.name(), new NoOpSignalListener(), Duration.ofNanos(1)))
                    .hasMessageContaining("is reached through a proxy");
        }
        assertNoSessionListens();
        try (LockManager holding = LockManager.open(server.url());
                LockManager waiting = LockManager.open(url)) {
            Lease held = holding.lock("waited for").tryAcquire().orElseThrow();
            CompletableFuture<Lease> next = waiting.lock("waited for").acquireAsync(Duration.ofSeconds(30));
            held.close();
            next.get(30, TimeUnit.SECONDS).close();
        }
    }

    @Test
    void theFenceLosesNoUpdateAndLeavesNoSetting() throws Exception {
        try (PostgresServer data = PostgresServer.start();
                PgBouncer pooler = PgBouncer.start(data, 2);
                Connection other = DriverManager.getConnection(pooler.urlAt(pooler.port()))) {
            String before = query(other, "SHOW synchronous_commit");

            ForgetfulCounter.assertNoUpdateIsLost(List.of(pooler.urlAt(pooler.port())));

            assertThat(query(other, "SHOW synchronous_commit")).isEqualTo(before);
        }
    }

    /** Checks both sessions in the pool of the proxy. Each stays reserved during a transaction. */
    private static void assertNoSessionListens() throws SQLException {
        try (Connection one = DriverManager.getConnection(url);
                Connection two = DriverManager.getConnection(url)) {
            for (Connection each : List.of(one, two)) {
                each.setAutoCommit(false);
                assertThat(query(each, "SELECT count(*) FROM pg_listening_channels()"))
                        .isEqualTo("0");
            }
        }
    }

    private static LockBackend open(String at) {
        return new JdbcLockBackendFactory().open(BackendUrl.parse(at));
    }

    private static String query(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            return row.next() ? row.getString(1) : "";
        }
    }
}
