// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.Outages;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.support.SignalListeners;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Pools without autocommit that lend their connections in a transaction. */
@Tag("gate")
class OpenTransactionsIT {

    private static PostgresServer server;
    private static Admin admin;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        admin = Admin.of(server);
        LockManager.open(server.url() + "&polylock.createTable=true").close();
        admin.run("CREATE TABLE uncommitted (id int)", "GRANT ALL ON uncommitted TO PUBLIC");
    }

    @AfterAll
    static void stop() {
        admin.close();
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"HikariCP", "unknown"})
    void theSettingsOfThePoolAndItsConnectionStay(String kind) throws SQLException {
        try (HikariDataSource pool = pool("SET TIME ZONE 'Asia/Tokyo'")) {
            pool.setSchema("shop");
            int process = process(pool);
            try (LockBackend backend = JdbcLockBackend.of(kind.equals("unknown") ? unknown(pool) : pool)) {
                token(backend.tryAcquire(fresh(kind).withAnswerWithin(Outages.PATIENCE)));
            }

            assertThat(admin.number("SELECT count(*) FROM polylock WHERE name = '" + kind + "'"))
                    .isOne();
            assertThat(process(pool)).isEqualTo(process);
            try (Admin application = new Admin(pool.getConnection())) {
                assertThat(application.ask("SHOW TIME ZONE")).isEqualTo("Asia/Tokyo");
                assertThat(application.ask("SHOW search_path")).isEqualTo("shop");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"HikariCP, 2", "unknown, 17"})
    void aWriteIsNeverCommittedAndTheRequestClosesFewConnections(String kind, int closed) {
        try (HikariDataSource pool = pool("INSERT INTO uncommitted VALUES (1)");
                LockBackend backend = JdbcLockBackend.of(kind.equals("unknown") ? unknown(pool) : pool)) {
            LockBackendException failure = failure(() -> backend.tryAcquire(Outages.unused(Outages.PATIENCE)));

            assertThat(failure)
                    .hasMessageContaining("closed " + closed + " of them")
                    .hasMessageContaining("isolateInternalQueries");
            assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(admin.number("SELECT count(*) FROM uncommitted")).isZero();
        }
    }

    @Test
    void theListenerCommitsNoWriteEither() {
        try (HikariDataSource pool = pool("INSERT INTO uncommitted VALUES (1)")) {
            DataSource source = unknown(pool);
            try (NotificationListener listener = listener(source)) {
                assertThat(failure(() -> listener.awaitWaiterId(Deadline.in(Outages.PATIENCE))))
                        .hasMessageContaining("open transaction");
            }

            assertThat(admin.number("SELECT count(*) FROM uncommitted")).isZero();
        }
    }

    private static NotificationListener listener(DataSource source) {
        SignalListeners subscriptions = new SignalListeners();
        subscriptions.subscribe("watched", new NoOpSignalListener());
        var connections = ConnectionSource.ofApplication(source, List.of(), any -> Optional.empty());
        return new NotificationListener(
                () -> connections,
                connections.threads(),
                "client",
                new PostgresErrors(LockTable.of("polylock"), "the server"),
                subscriptions,
                new NotificationListener.Handler() {
                    @Override
                    public void notified(String payload) {}

                    @Override
                    public void reconnected(String waiterId) {}
                });
    }

    private static HikariDataSource pool(String initialStatement) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(server.url());
        pool.setMaximumPoolSize(1);
        pool.setAutoCommit(false);
        pool.setConnectionInitSql(initialStatement);
        return pool;
    }

    /** A pool that reports neither its URL nor its size. */
    private static DataSource unknown(DataSource pool) {
        return new DelegatingDataSource(pool) {
            @Override
            public boolean isWrapperFor(Class<?> type) {
                return false;
            }
        };
    }

    private static int process(DataSource pool) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            return connection.unwrap(PGConnection.class).getBackendPID();
        }
    }
}
