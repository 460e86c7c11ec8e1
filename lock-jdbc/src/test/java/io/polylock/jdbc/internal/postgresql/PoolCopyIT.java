// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.Outages;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The connections that the backend opens for a HikariCP pool with a list of hosts. */
@Tag("gate")
class PoolCopyIT {

    /** The time after which a new pool opens the connections that it lacks, 30 s by default. */
    private static final String HOUSEKEEPING = "com.zaxxer.hikari.housekeeping.periodMs";

    /** The checks of the hosts are sessions too, but do not run the pool's initial statement. */
    private static final String OF_THE_POOLS = " FROM pg_stat_activity WHERE application_name = 'pooled'";

    @AutoClose
    private static final PostgresServer PRIMARY = PostgresServer.start();

    @AutoClose
    private static final PostgresServer FOLLOWER = PostgresServer.start();

    @AutoClose
    private final Admin admin = Admin.of(PRIMARY);

    private final HikariDataSource pool = new HikariDataSource();
    private final LockBackend backend = JdbcLockBackend.of(pool);

    @BeforeAll
    static void prepareServers() {
        LockManager.open(PRIMARY.url() + "&polylock.createTable=true").close();
        try (Admin ofFollower = Admin.of(FOLLOWER)) {
            ofFollower.run("ALTER ROLE polylock SET default_transaction_read_only = on");
        }
    }

    @BeforeEach
    void configure() {
        System.setProperty(HOUSEKEEPING, "200");
        pool.setJdbcUrl(PRIMARY.url().replace("/polylock", ",127.0.0.1:" + FOLLOWER.port() + "/polylock"));
        pool.setMaximumPoolSize(1);
        pool.setConnectionInitSql("SET application_name = 'pooled'");
    }

    @AfterEach
    void close() {
        System.clearProperty(HOUSEKEEPING);
        backend.close();
        pool.close();
        limitConnections(-1);
        Eventually.until(
                Outages.PATIENCE,
                () -> admin.ask("SELECT count(*) FROM pg_stat_activity WHERE usename = 'polylock'")
                        .equals("0"));
    }

    /** The backend has not seen the hosts, so it cannot know that the pool's connection leads to the primary. */
    @Test
    void aServerWithoutRoomAtTheStartFailsRequestsUntilItHasRoom() throws SQLException {
        pool.getConnection().close();
        limitConnections(1);

        LockBackendException noRoom = failure(() -> backend.tryAcquire(Outages.unused(Outages.PATIENCE)));
        assertThat(noRoom).hasMessageContaining("too many connections");
        assertThat(noRoom.outcome()).isEqualTo(Outcome.NOT_APPLIED);

        limitConnections(-1);
        lock();
        assertThat(sessions()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void thePoolStandsInUntilThePrimaryHasRoomAgain(int minimumIdle) throws SQLException {
        pool.setMinimumIdle(minimumIdle);
        lock();
        String ofTheCopy = admin.ask("SELECT pid" + OF_THE_POOLS);
        pool.getConnection().close();
        limitConnections(1);
        admin.run("SELECT pg_terminate_backend(" + ofTheCopy + ", 30000)");

        lock();
        assertThat(sessions()).isOne();

        letThePoolsLogIn();
        limitConnections(-1);
        Eventually.until(Outages.PATIENCE, () -> sessions() == 2);
    }

    @Test
    void anIdleCopyKeepsNoConnectionIfThePoolKeepsNone() {
        pool.setMinimumIdle(0);
        pool.setMaxLifetime(Duration.ofSeconds(30).toMillis()); // the least that HikariCP accepts
        lock();
        lock();
        String first = admin.ask("SELECT pid" + OF_THE_POOLS);

        Eventually.until(
                Duration.ofMinutes(1),
                () -> admin.number("SELECT count(*)" + OF_THE_POOLS + " AND pid = " + first) == 0);
        letThePoolsLogIn();

        assertThat(sessions()).isZero();
        lock();
    }

    private static void letThePoolsLogIn() {
        Deadline end = Deadline.in(Duration.ofSeconds(2));
        Eventually.until(Outages.PATIENCE, end::hasPassed);
    }

    private void lock() {
        var _ = granted(backend, Outages.unused(Outages.PATIENCE));
    }

    private void limitConnections(int limit) {
        admin.run("ALTER ROLE polylock CONNECTION LIMIT " + limit);
    }

    private long sessions() {
        return admin.number("SELECT count(*)" + OF_THE_POOLS);
    }
}
