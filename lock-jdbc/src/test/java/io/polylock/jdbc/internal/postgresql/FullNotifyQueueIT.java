// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.polylock.LockManager;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.internal.postgresql.sql.SqlFragments;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.PostgresServerOptions;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** A listening session that stays idle in a transaction fills the notification queue of the whole server. */
class FullNotifyQueueIT {

    private static final int MORE_THAN_THE_QUEUE_HOLDS = 10_000;

    @Test
    void aLockIsReleasedAndRevokedWhileTheNotificationQueueIsFull() throws Exception {
        try (PostgresServer server = PostgresServer.start()) {
            assumeTrue(version(server) >= 17, "before version 17 the queue has 8 GB");
        }
        try (PostgresServer server =
                        PostgresServer.start(PostgresServerOptions.DEFAULTS.with("max_notify_queue_pages=64"));
                Admin idle = new Admin(DriverManager.getConnection(server.url()));
                Admin admin = Admin.of(server);
                JdbcLockBackend backend = PatientUrl.backend(server.url() + "&polylock.createTable=true")) {
            LockRequest released = fresh("released");
            LockRequest revoked = fresh("revoked");
            idle.run(
                    "LISTEN " + NotificationListener.channel("idle"),
                    // From PostgreSQL 19 on, only a listener on its channel keeps a notification in the queue.
                    "LISTEN filler",
                    "SELECT pg_advisory_lock(" + SqlFragments.advisoryLock("'1 idle'") + ")");
            for (LockRequest each : new LockRequest[] {released, revoked}) {
                assertThat(token(backend.tryAcquire(each))).isPositive();
            }
            admin.run("UPDATE public.polylock SET waiters = ARRAY['1 idle']");
            idle.run("BEGIN", "SELECT 1");
            fill(server);

            assertThat(backend.release(released)).isEqualTo(Ownership.HELD);
            assertThat(backend.feature(Inspection.class).orElseThrow().revoke(revoked.name(), ANSWER_WITHIN))
                    .isPresent();

            assertThat(admin.ask("SELECT count(*) FROM public.polylock WHERE owner IS NOT NULL"))
                    .isEqualTo("0");
            try (LockManager waiting = PatientUrl.manager(server.url())) {
                waiting.lock("released").acquire(ANSWER_WITHIN).close();
            }
        }
    }

    private static void fill(PostgresServer server) throws SQLException {
        try (Admin sender = new Admin(DriverManager.getConnection(server.url()))) {
            for (int i = 0; i < MORE_THAN_THE_QUEUE_HOLDS; i++) {
                try (java.sql.Statement statement = sender.connection().createStatement()) {
                    statement.execute("SELECT pg_notify('filler', repeat('x', 7900) || " + i + ")");
                } catch (SQLException e) {
                    assertThat(e.getSQLState()).isEqualTo("54000");
                    return;
                }
            }
        }
        throw new AssertionError("the queue did not become full");
    }

    private static int version(PostgresServer server) {
        try (Admin admin = Admin.of(server)) {
            return Integer.parseInt(admin.ask("SHOW server_version_num")) / 10_000;
        }
    }
}
