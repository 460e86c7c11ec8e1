// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.jdbc.BusyPool;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Renewals while the application holds all connections of its HikariCP pool. */
@Tag("gate")
class BusyPoolIT {

    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final Duration TTL = Duration.ofSeconds(3);

    private static PostgresServer server;
    private static Admin admin;

    private final HikariDataSource pool = new HikariDataSource();

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        admin = Admin.of(server);
    }

    @AfterAll
    static void stop() {
        admin.close();
        server.close();
    }

    @BeforeEach
    void createTable() {
        pool.setJdbcUrl(server.url().replaceFirst("\\?.*", ""));
        pool.setUsername("polylock");
        pool.setMaximumPoolSize(1);
        try (JdbcLockBackend backend = JdbcLockBackend.of(pool)) {
            backend.createTable();
        }
    }

    @AfterEach
    void closePool() {
        pool.close();
        admin.run("ALTER ROLE polylock CONNECTION LIMIT -1");
        Eventually.until(PATIENCE, () -> sessionsOf("polylock") == 0);
    }

    @Test
    void aLeaseOutlastsItsTtlWhileOtherRequestsWaitForThePool() throws Exception {
        try (LockManager locks = LockManager.of(JdbcLockBackend.of(pool));
                LockManager rival = LockManager.open(server.url());
                Lease lease = locks.lock("outer").withTtl(TTL).acquire(PATIENCE)) {
            Lease item = locks.lock("item").acquire(PATIENCE);
            CompletableFuture<LossCause> loss = new CompletableFuture<>();
            lease.onLost(loss::complete);
            try (var _ = new BusyPool(pool)) {
                var _ = item.releaseAsync();

                assertThat(loss).failsWithin(TTL.multipliedBy(2)).withThrowableOfType(TimeoutException.class);
                assertThat(rival.lock("outer").tryAcquire()).isEmpty();
            }
        }
    }

    @Test
    void everyKindOfRenewalIsAnswered() throws SQLException {
        try (LockBackend backend = JdbcLockBackend.of(pool)) {
            BusyPool.assertRenews(backend, pool);
        }
    }

    @Test
    void aPoolWithAFreeConnectionServesTheRenewals() {
        try (LockBackend backend = JdbcLockBackend.of(pool)) {
            assertThat(backend.renew(held(backend, "free"))).isEqualTo(Ownership.HELD);
            assertThat(sessionsOf("polylock")).isOne();
        }
    }

    /** A wrapper may select another database or role. */
    @Test
    void noConnectionIsOpenedBesideASharedPoolOrAWrapper() throws SQLException {
        for (LockBackend each : List.of(
                JdbcLockBackend.of(pool).withSharedPool(), JdbcLockBackend.of(new DelegatingDataSource(pool)))) {
            try (each) {
                LockRequest request = held(each, "shared");
                try (var _ = new BusyPool(pool)) {
                    assertThat(failure(() -> each.renew(request.withAnswerWithin(Duration.ofSeconds(1))))
                                    .outcome())
                            .isEqualTo(Outcome.NOT_APPLIED);
                    assertThat(sessionsOf("polylock")).isOne();
                }
                each.release(request);
            }
        }
    }

    @Test
    void aRenewalWaitsForThePoolIfTheServerHasNoRoom() throws SQLException {
        admin.run("ALTER ROLE polylock CONNECTION LIMIT 1");
        try (LockBackend backend = JdbcLockBackend.of(pool)) {
            LockRequest request = held(backend, "no-room");
            CompletableFuture<Ownership> renewal;
            try (var _ = new BusyPool(pool)) {
                renewal = CompletableFuture.supplyAsync(() -> backend.renew(request));
                Eventually.until(
                        Duration.ofSeconds(5), () -> pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 1);
            }
            assertThat(renewal).succeedsWithin(PATIENCE).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void theConnectionsForRenewalsFollowARotation() throws SQLException, IOException {
        Files.writeString(Path.of(admin.ask("SHOW hba_file")), "host all rotated 127.0.0.1/32 trust\n", APPEND);
        admin.run("CREATE ROLE rotated LOGIN IN ROLE polylock", "SELECT pg_reload_conf()");
        try (LockBackend backend = JdbcLockBackend.of(pool)) {
            LockRequest request = held(backend, "rotation");
            try (var _ = new BusyPool(pool)) {
                assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
                pool.getHikariConfigMXBean().setUsername("rotated");

                assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
                assertThat(sessionsOf("rotated")).isPositive();
                Eventually.until(PATIENCE, () -> sessionsOf("polylock") == 1);
            }
        }
        Eventually.until(PATIENCE, () -> sessionsOf("rotated") == 0);
    }

    private static LockRequest held(LockBackend backend, String name) {
        LockRequest request = fresh(name);
        granted(backend, request);
        return request;
    }

    private static int sessionsOf(String user) {
        return Integer.parseInt(admin.ask("SELECT count(*) FROM pg_stat_activity WHERE usename = '" + user + "'"));
    }
}
