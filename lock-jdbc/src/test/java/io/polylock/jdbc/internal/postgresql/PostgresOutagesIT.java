// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.Firewall;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.Outages;
import io.polylock.jdbc.Pool;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.TestCertificates;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.LockBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.core.BaseConnection;

/** Switchovers, silent servers and TLS. */
@Tag("gate")
class PostgresOutagesIT {

    private static final Path CERTIFICATE =
            TestCertificates.createFor("dns:elsewhere.invalid").trustStore().resolveSibling("server.crt");

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start();

    @BeforeAll
    static void enableTls() throws IOException {
        try (Admin admin = Admin.of(SERVER)) {
            // the server writes the files, because it accepts only a key of its own user
            for (String file : List.of("server.crt", "server.key")) {
                admin.run("COPY (SELECT unnest(string_to_array('" + Files.readString(CERTIFICATE.resolveSibling(file))
                        + "', chr(10)))) TO PROGRAM 'umask 077; cat > " + file + "'");
            }
            admin.run("ALTER SYSTEM SET ssl = on", "SELECT pg_reload_conf()");
            Eventually.until(Outages.PATIENCE, () -> admin.ask("SHOW ssl").equals("on"));
        }
        Pool.OWN.open(SERVER.url(), 1).close();
    }

    @Test
    void aSwitchoverCostsOneRequestBehindOneAddress() throws IOException {
        try (PostgresServer old = PostgresServer.start();
                Admin admin = Admin.of(old);
                Firewall firewall = new Firewall(old.url());
                Pool.Client own = Pool.OWN.open(firewall.url(), 5);
                Pool.Client foreign = Pool.APPLICATION.open(firewall.url(), 5)) {
            admin.run("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()");
            Eventually.until(
                    Outages.PATIENCE,
                    () -> admin.ask("SHOW transaction_read_only").equals("on"));
            firewall.leadTo(SERVER.url());

            assertAll(Stream.of(own, foreign)
                    .map(client -> () -> Outages.theSecondRequestReachesTheNewPrimary(client.backend())));
        }
    }

    /** The application still reads through its pool, so only the rare searches for a new primary may close connections. */
    @Test
    void mostRequestsToAReadOnlyServerCloseNoConnectionOfTheApplication() {
        int requests = 60;
        Set<Connection> sessions = ConcurrentHashMap.newKeySet();
        try (HikariDataSource pool = new HikariDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                Connection connection = super.getConnection();
                sessions.add(connection.unwrap(BaseConnection.class));
                return connection;
            }
        }) {
            pool.setJdbcUrl(SERVER.url() + "&sslmode=disable&options=-c%20default_transaction_read_only=on");
            pool.setMaximumPoolSize(2);
            try (LockBackend backend = JdbcLockBackend.of(pool)) {
                for (int i = 0; i < requests; i++) {
                    assertThat(failure(() -> backend.tryAcquire(Outages.unused(Outages.PATIENCE))))
                            .hasMessageContaining("is read-only");
                }
            }
        }

        assertThat(sessions.size()).isLessThan(requests / 2);
    }

    /** HikariCP would validate each of its connections for 5 s, also within one request. */
    @Test
    void thePoolOfAnApplicationReplacesItsConnectionsToASilentServerAtOnce() throws IOException {
        try (Firewall firewall = new Firewall(SERVER.url() + "&sslmode=disable");
                Pool.Client client = Pool.APPLICATION.open(firewall.url(), 10);
                Admin admin = Admin.of(SERVER)) {
            admin.run("SELECT pg_sleep(0.6)"); // until HikariCP validates the connections
            firewall.dropSilently();

            token(client.backend().tryAcquire(Outages.unused(Outages.PATIENCE)));
        }
    }

    /** A data source without a login timeout may never return, as when it has connected to a silent server. */
    @Test
    void aCheckOfAbandonedStatementsThatGetsNoConnectionKeepsNoPermit() {
        CompletableFuture<Void> end = new CompletableFuture<>();
        try (HikariDataSource pool = new HikariDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                if (Thread.currentThread().getName().startsWith("polylock-jdbc-abandoned")) {
                    end.join();
                }
                return super.getConnection();
            }
        }) {
            pool.setJdbcUrl(SERVER.url() + "&sslmode=disable");
            pool.setMaximumPoolSize(1);
            try (LockBackend backend = JdbcLockBackend.of(pool)) {
                token(backend.tryAcquire(Outages.unused(Outages.PATIENCE)));
                SERVER.pause();
                try {
                    failure(() -> backend.tryAcquire(Outages.unused(Outages.SHORT)));
                } finally {
                    SERVER.resume();
                }

                token(backend.tryAcquire(Outages.unused(Outages.PATIENCE)));
            } finally {
                end.complete(null);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(Pool.class)
    void aSilentServerWithTlsCostsOneTimeLimit(Pool pool) {
        Outages.aSilentServerCostsOneTimeLimit(pool, SERVER.url() + "&sslmode=require", SERVER::pause, SERVER::resume);
    }

    @Test
    void aRequestThatWasNotSentIsNotApplied() throws Exception {
        Outages.aRequestThatWasNotSentIsNotApplied(SERVER.url() + "&sslmode=disable");
    }

    @Test
    void aCertificateThatIsNotTrustedOrForAnotherHostIsRefused() {
        Stream.of(
                        "verify-ca&sslrootcert=" + CERTIFICATE.resolveSibling("client.crt"),
                        "verify-full&sslrootcert=" + CERTIFICATE)
                .parallel()
                .forEach(mode ->
                        Outages.isRefused(SERVER.url() + "&sslmode=" + mode, "has a certificate that is not trusted"));
    }
}
