// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.Firewall;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A running backend replaces connections that no longer lead to the primary. */
@Tag("gate")
class StaleConnectionsIT {

    private static final int CONNECTIONS = 4;
    private static final Duration WAIT = Duration.ofSeconds(30);

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start();

    @AutoClose
    private final Admin admin = Admin.of(SERVER);

    @Test
    void theFirstRequestSucceedsAfterAFirewallDroppedTheIdleConnections() throws IOException {
        try (Firewall firewall = new Firewall(SERVER.url());
                LockBackend backend = open(firewall.url())) {
            leaveIdleConnections(backend);
            firewall.dropSilently();
            // less time than the validation of all connections takes
            assertThat(token(
                            backend.tryAcquire(fresh("dropped").withAnswerWithin(Duration.ofSeconds(CONNECTIONS - 1)))))
                    .isPositive();
        }
    }

    @Test
    void theFirstRequestSucceedsAfterTheServerClosedTheIdleConnections() {
        try (LockBackend own = open(SERVER.url());
                HikariDataSource pool = pool(SERVER.url());
                LockBackend foreign = JdbcLockBackend.of(pool)) {
            leaveIdleConnections(own);
            leaveIdleConnections(foreign);
            admin.run("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = 'polylock'");
            assertThat(token(own.tryAcquire(fresh("closed/own")))).isPositive();
            assertThat(token(foreign.tryAcquire(fresh("closed/foreign")))).isPositive();
        }
    }

    @Test
    void requestsSucceedWhenThePoolOfTheApplicationHasReplacedItsDroppedConnections() throws IOException {
        try (Firewall firewall = new Firewall(SERVER.url());
                HikariDataSource pool = pool(firewall.url());
                JdbcLockBackend backend = JdbcLockBackend.of(pool)) {
            backend.createTable();
            leaveIdleConnections(backend);
            firewall.dropSilently();
            LockRequest request = fresh("dropped/foreign").withAnswerWithin(Duration.ofMillis(200));
            assertThat(token(answered(() -> backend.tryAcquire(request)))).isPositive();
        }
    }

    @Test
    void aSubscriptionMovesTheListenerToTheServerOfTheRequests() throws IOException {
        try (PostgresServer next = PostgresServer.start();
                LockBackend holder = open(next.url());
                Firewall firewall = new Firewall(SERVER.url());
                LockBackend waiting = open(firewall.url())) {
            watch(waiting, "before", new NoOpSignalListener());
            firewall.leadTo(next.url());
            admin.run("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = 'polylock'"
                    + " AND pid NOT IN (SELECT pid FROM pg_locks WHERE locktype = 'advisory')");
            LockRequest held = fresh("moved");
            assertThat(token(holder.tryAcquire(held))).isPositive();
            RecordingSignalListener listener = new RecordingSignalListener();

            answered(() -> watch(waiting, "moved", listener));

            assertThat(listener.awaitGap()).as("reconnected").isTrue();
            assertThat(holder.release(held)).isEqualTo(Ownership.HELD);
            assertThat(listener.awaitRelease()).isTrue();
        }
    }

    /** One test for both faults, because a listener tests its connection only every 15 s. */
    @Test
    @Tag("failover")
    void aListenerLeavesAReadOnlyServerAndADroppedConnection() throws IOException {
        try (PostgresServer old = PostgresServer.start();
                Admin oldAdmin = Admin.of(old);
                Firewall moving = new Firewall(old.url());
                Firewall dropping = new Firewall(SERVER.url());
                LockBackend moved = open(moving.url());
                LockBackend dropped = open(dropping.url())) {
            watch(moved, "heartbeat", new NoOpSignalListener());
            watch(dropped, "heartbeat", new NoOpSignalListener());
            admin.run("DELETE FROM polylock WHERE name = 'heartbeat'");

            dropping.dropSilently();
            moving.leadTo(SERVER.url());
            oldAdmin.run("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()");

            Eventually.until(WAIT, () -> {
                answered(() -> moved.tryAcquire(fresh("heartbeat"))); // as a waiting manager does
                return admin.ask("SELECT cardinality(waiters) FROM polylock WHERE name = 'heartbeat'")
                        .equals("2");
            });
        }
    }

    /** Makes the pool open several connections, and leaves them unused for so long that HikariCP validates them. */
    private void leaveIdleConnections(LockBackend backend) {
        admin.run("BEGIN", "LOCK TABLE polylock");
        List<CompletableFuture<Ownership>> blocked = IntStream.range(0, CONNECTIONS)
                .mapToObj(i -> CompletableFuture.supplyAsync(
                        () -> answered(() -> backend.renew(fresh("idle"))), task -> new Thread(task).start()))
                .toList();
        Eventually.until(
                WAIT,
                () -> Integer.parseInt(admin.ask("SELECT count(*) FROM pg_locks WHERE NOT granted")) >= CONNECTIONS);
        admin.run("COMMIT");
        blocked.forEach(CompletableFuture::join);
        admin.run("SELECT pg_sleep(0.6)");
    }

    private static HikariDataSource pool(String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(CONNECTIONS);
        pool.setValidationTimeout(250);
        return pool;
    }

    private static LockBackend open(String url) {
        return LockBackend.open(BackendUrl.parse(url + "&polylock.createTable=true"));
    }
}
