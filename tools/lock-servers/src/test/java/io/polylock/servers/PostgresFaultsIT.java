// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Fencing;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.FaultInjector.Intervention;
import io.polylock.tck.FaultInjector.Pool;
import io.polylock.tck.FaultInjector.Way;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.opentest4j.TestAbortedException;

/** Checks the effect of each fault on the store, and that healing ends it. */
@Tag("tools")
class PostgresFaultsIT {

    private static final int SILENCE_MILLIS = 200;
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final long JITTER_SECONDS = 5;
    private static final LockName NAME = new LockName("orders/42");

    private static final String CREATE = """
            CREATE TABLE IF NOT EXISTS public.polylock (name text PRIMARY KEY, owner text, label text NOT NULL,
              token bigint NOT NULL, acquired_at timestamptz NOT NULL, expires_at timestamptz NOT NULL)
            """;

    private static final String TAKE = """
            INSERT INTO polylock VALUES ('orders/42', 'mine', '', 1, now(), now() + interval '60 seconds')
            ON CONFLICT (name) DO UPDATE SET owner = 'mine', token = 1, expires_at = now() + interval '60 seconds'
            """;

    private static final String COUNT = "SELECT count(*) FROM polylock";
    private static final String OWNER = "SELECT owner FROM polylock";
    private static final String LEFT =
            "SELECT ceil(extract(epoch FROM expires_at - clock_timestamp()))::int FROM polylock";

    private static PostgresServer server;
    private static FaultInjector faults;

    @BeforeAll
    static void start() {
        server = PostgresFaults.start();
        faults = PostgresFaults.on(server, new Plain());
    }

    @AfterEach
    void heal() throws SQLException {
        faults.heal();
        ask("TRUNCATE polylock");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void pausesAndResumes() throws SQLException {
        try (Connection connection = open(server.url())) {
            connection.setNetworkTimeout(Runnable::run, SILENCE_MILLIS);
            faults.pause();
            assertThatThrownBy(() -> ask(connection, COUNT)).hasCauseInstanceOf(SocketTimeoutException.class);
            faults.resume();
            assertThat(ask(COUNT)).isEqualTo("0");
            faults.pause();
        }
    }

    @Test
    void restartsWithTheDataThatWasThere() throws SQLException {
        for (Runnable before : List.<Runnable>of(() -> {}, faults::pause, faults::kill)) {
            ask(TAKE);
            before.run();
            faults.restart();
            assertThat(ask(OWNER)).isEqualTo("mine");
        }
        faults.kill();
        assertThatThrownBy(() -> ask(COUNT)).isInstanceOf(SQLException.class);
        faults.heal();
        assertThat(ask(OWNER)).isEqualTo("mine");
    }

    @Test
    void restartsWithoutDataButWithATable() throws SQLException {
        for (Runnable before : List.<Runnable>of(() -> {}, faults::pause, faults::kill)) {
            ask(TAKE);
            before.run();
            faults.restartEmpty();
            assertThat(ask(COUNT)).isEqualTo("0");
        }
    }

    @Test
    void forgetsEverythingWhileConnectionsStay() throws SQLException {
        try (Connection connection = open(server.url())) {
            ask(connection, TAKE);
            faults.forget();
            assertThat(ask(connection, COUNT)).isEqualTo("0");
        }
    }

    @Test
    void movesTheClockOfARunningServer() throws SQLException {
        assumeTrue(server.hasMovableClock(), "no cc, or a PostgreSQL that loads no library");
        ask(TAKE);
        try (Connection connection = open(server.url())) {
            assertThat(left(connection)).isBetween(60 - JITTER_SECONDS, 60L);
            faults.jumpClock(Duration.ofHours(-1));
            faults.jumpClock(Duration.ofMinutes(30));
            assertThat(left(connection)).isBetween(1860 - JITTER_SECONDS, 1860L);
            faults.restart();
        }
        try (Connection connection = open(server.url())) {
            assertThat(left(connection)).isBetween(1860 - JITTER_SECONDS, 1860L);
            faults.jumpClock(Duration.ofMinutes(32));
            assertThat(left(connection)).isLessThan(0);
            faults.heal();
            assertThat(left(connection)).isBetween(60 - 3 * JITTER_SECONDS, 60L);
        }
        faults.jumpClock(Duration.ofHours(1));
        faults.restartEmpty();
        Instant there =
                Instant.ofEpochSecond(Long.parseLong(ask("SELECT extract(epoch FROM clock_timestamp())::bigint")));
        assertThat(Duration.between(Instant.now(), there).toSeconds())
                .isBetween(3600 - JITTER_SECONDS, 3600 + JITTER_SECONDS);
    }

    @Test
    void doesNotOfferAClockThatItCannotMove() {
        try (PostgresServer still = PostgresServer.start()) {
            FaultInjector hooks = PostgresFaults.on(still, new Plain());
            assertThatThrownBy(() -> hooks.jumpClock(Duration.ofHours(1))).isInstanceOf(TestAbortedException.class);
            hooks.heal();
        }
    }

    @Test
    void agesALock() throws SQLException {
        ask(TAKE);
        faults.age(NAME, Duration.ofSeconds(20));
        try (Connection connection = open(server.url())) {
            assertThat(left(connection)).isBetween(40 - JITTER_SECONDS, 40L);
        }
        ask("UPDATE polylock SET owner = NULL");
        assertThatThrownBy(() -> faults.age(NAME, Duration.ofSeconds(1)))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("no lock with a TTL");
    }

    @Test
    void leavesForeignValuesInThePlaceOfWhateverIsThere() throws SQLException {
        assertThat(faults.foreignValues())
                .hasSizeGreaterThan(3)
                .anyMatch(each -> each.what().startsWith("a free row"));
        for (Intervention each : faults.foreignValues()) {
            ask(TAKE);
            each.act().accept(NAME);
            assertThat(ask(OWNER)).as(each.what()).isNotEqualTo("mine");
            assertThat(ask(COUNT)).isEqualTo("1");
            ask("TRUNCATE polylock");
            each.act().accept(NAME);
            assertThat(ask(COUNT)).isEqualTo("1");
        }
    }

    static List<Intervention> refusals() {
        return faults.refusals();
    }

    @ParameterizedTest
    @MethodSource("refusals")
    void refusesWhatALockNeedsUntilHealed(Intervention refusal) throws SQLException {
        Map<String, String> states = Map.of(
                "a standby", "25006",
                "a role with a connection limit of 0", "53300",
                "a role without the privilege to log in", "28000",
                "a role without permission", "42501",
                "a missing table", "42P01",
                "a table with a missing column", "42703",
                "a full disk", "53100");
        assertThat(states).containsKey(refusal.what());
        ask(TAKE);

        try (Connection before = open(server.url())) {
            refusal.act().accept(NAME);

            assertThatThrownBy(() -> ask(before, TAKE)).isInstanceOf(SQLException.class);
            for (int round = 0; round < 2; round++) {
                SQLException refused = catchThrowableOfType(SQLException.class, () -> ask(TAKE));
                assertThat(refused.getSQLState()).isEqualTo(states.get(refusal.what()));
            }
        }

        faults.heal();

        assertThat(ask(OWNER)).isEqualTo("mine");
        assertThat(ask(TAKE)).isEmpty();
    }

    @Test
    void healsAStateInWhichTheServerWasKilled() throws SQLException {
        ask(TAKE);
        for (Intervention each : faults.refusals()) {
            each.act().accept(NAME);
            faults.kill();
            faults.heal();
            assertThat(ask(TAKE)).as(each.what()).isEmpty();
            assertThat(ask(OWNER)).as(each.what()).isEqualTo("mine");
        }
    }

    @Test
    void endsAStateWithTheData() throws SQLException {
        for (Intervention each : faults.refusals()) {
            each.act().accept(NAME);
            faults.restartEmpty();
            faults.heal();
            assertThat(ask(COUNT)).as(each.what()).isEqualTo("0");
        }
    }

    @Test
    void breaksTheWayOfOneClient() {
        try (Way way = openWay();
                LockBackend near = way.backend();
                LockBackend other = new Plain().open(server.url())) {
            assertThat(way.backend()).isSameAs(near);
            assertThat(way.connections()).isEqualTo(1);
            way.cutNextReply();
            assertThat(other.tryAcquire(request())).isInstanceOf(Acquisition.Granted.class);
            assertThatThrownBy(() -> near.release(request())).isInstanceOf(IllegalStateException.class);
            assertThat(Await.within(LIMIT, () -> way.connections() == 0)).isTrue();
        }
    }

    @Test
    void asksTheHarnessForAPool() {
        try (Pool pool = faults.exhaustPool()) {
            assertThat(pool.backend().tryAcquire(request())).isInstanceOf(Acquisition.Granted.class);
        }
    }

    @Test
    void breaksNoServerButItsOwn() {
        assertThat(PostgresFaults.on(new ExternalServer(server.url()), new Plain()))
                .isSameAs(FaultInjector.NONE);
    }

    /** Fails if the proxy does not see each operation of the client. The test kit would skip the test then. */
    private static Way openWay() {
        return assertDoesNotThrow(faults::openWay);
    }

    private static LockRequest request() {
        return new LockRequest(NAME, OwnerToken.random(), "test", Duration.ofMinutes(1), Duration.ofSeconds(2));
    }

    private static Connection open(String url) throws SQLException {
        return DriverManager.getConnection(url);
    }

    private static String ask(String sql) throws SQLException {
        try (Connection connection = open(server.url())) {
            return ask(connection, sql);
        }
    }

    private static String ask(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return "";
            }
            try (ResultSet rows = statement.getResultSet()) {
                return rows.next() ? rows.getString(1) : "";
            }
        }
    }

    private static long left(Connection connection) throws SQLException {
        return Long.parseLong(ask(connection, LEFT));
    }

    /** A client with one connection and one lock. */
    private record Client(Connection connection) implements LockBackend {

        @Override
        public <T extends BackendFeature> Optional<T> feature(Class<T> type) {
            return BackendFeature.find(List.of(new Fencing() {}), type);
        }

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            done(TAKE);
            return new Acquisition.Granted(OptionalLong.empty());
        }

        @Override
        public Ownership renew(LockRequest request) {
            done("UPDATE polylock SET expires_at = now() + interval '60 seconds'");
            return Ownership.HELD;
        }

        @Override
        public Ownership release(LockRequest request) {
            done("UPDATE polylock SET owner = NULL");
            return Ownership.HELD;
        }

        @Override
        public void close() {
            try {
                connection.close();
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        private void done(String sql) {
            try {
                var _ = ask(connection, sql);
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private record Plain() implements JdbcBackendUnderTest {

        @Override
        public LockBackend open(String url) {
            try {
                return new Client(DriverManager.getConnection(url));
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void createTable(String url) {
            try (LockBackend client = open(url)) {
                ((Client) client).done(CREATE);
            }
        }

        @Override
        public Pool exhaust(String url) {
            LockBackend client = open(url);
            return new Pool() {
                @Override
                public LockBackend backend() {
                    return client;
                }

                @Override
                public void giveBack() {}

                @Override
                public void close() {
                    client.close();
                }
            };
        }
    }
}
