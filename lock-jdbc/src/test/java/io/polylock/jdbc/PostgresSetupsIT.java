// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.servers.testing.TestRequests.granted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.servers.PostgresPair;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@Tag("gate")
class PostgresSetupsIT {

    @AutoClose
    private static final PostgresPair PAIR = PostgresPair.start();

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start();

    private final String one = PAIR.urlAt(PAIR.primaryPort());
    private final String list = PAIR.urlOfBoth() + "&targetServerType=primary";
    private final OrdinarySetups setups = new OrdinarySetups(one);

    @TestFactory
    Stream<DynamicTest> dataSources() {
        return Stream.concat(setups.onEachDataSource("one host", one), setups.onEachDataSource("a list", list));
    }

    @TestFactory
    Stream<DynamicTest> formsOfLists() {
        String inOptions = "jdbc:postgresql:polylock?user=polylock&host=127.0.0.1,127.0.0.1&port=" + PAIR.primaryPort()
                + "," + PAIR.replicaPort();
        return Stream.of(
                setups.refusedWithoutPool("with a password", list + "&password=example"),
                setups.refusedWithoutPool("balanced", list + "&loadBalanceHosts=true"),
                setups.refusedWithoutPool("in options", inOptions),
                setups.refusedWithoutPool(
                        "in encoded options",
                        inOptions.replace("host=", "PGHOST=").replace(",", "%2C")),
                setups.onHikari("hosts in options", pool -> pool.setJdbcUrl(inOptions)),
                setups.withoutPool("a comma in another option", one + "&currentSchema=shop,public"));
    }

    @TestFactory
    Stream<DynamicTest> options() {
        return setups.withOptions(
                list,
                "loadBalanceHosts=true",
                "tcpKeepAlive=true&tcpKeepAlive=true",
                "prepareThreshold=0",
                "prepareThreshold=-1",
                "stringtype=unspecified",
                "autosave=always",
                "currentSchema=shop",
                "binaryTransfer=false");
    }

    @TestFactory
    Stream<DynamicTest> urls() {
        return Stream.of(
                setups.byUrl("one host", one),
                setups.byUrl("a list", list),
                setups.byUrl("forced binary transfer", one + "&prepareThreshold=-1"));
    }

    @TestFactory
    Stream<DynamicTest> credentials() throws Exception {
        OrdinarySetups onServer = new OrdinarySetups(SERVER.url());
        createUserOrders(SERVER);
        String url = twoWaysToTheServer();
        return Stream.of(
                onServer.onHikari("a schema for the initial statement", pool -> {
                    pool.setJdbcUrl(url + "&user=polylock");
                    pool.setSchema("information_schema");
                    pool.setConnectionInitSql("SELECT FROM schemata");
                }),
                onServer.onHikari(
                        "a slow login",
                        pool -> pool.setJdbcUrl(url + "&user=polylock&options=-c%20post_auth_delay%3D2")),
                onServer.onHikari("a slow initial statement", pool -> {
                    pool.setJdbcUrl(url + "&user=polylock");
                    pool.setConnectionInitSql("SELECT pg_sleep(1.2)");
                }),
                onServer.onHikari("an initial statement that begins a transaction", pool -> {
                    pool.setJdbcUrl(url + "&user=polylock");
                    pool.setAutoCommit(false);
                    pool.setIsolateInternalQueries(true);
                    pool.setConnectionInitSql("BEGIN");
                }),
                onServer.onHikari("user in the URL", pool -> {
                    pool.setJdbcUrl(url + "&user=orders");
                    pool.setPassword("example");
                }),
                onServer.onHikari("password in the URL", pool -> {
                    pool.setJdbcUrl(url + "&password=example");
                    pool.setUsername("orders");
                }),
                onServer.onHikari("password as a property", pool -> {
                    pool.setJdbcUrl(url);
                    pool.setUsername("orders");
                    pool.addDataSourceProperty("password", "example");
                }));
    }

    @Test
    void aLoginThatEndsAfterItsUserWasReplacedGetsNoRequest() throws Exception {
        try (PostgresServer server = PostgresServer.start();
                Connection admin = server.connectAsAdmin();
                HikariDataSource pool = new HikariDataSource();
                LockBackend backend = JdbcLockBackend.of(pool)) {
            LockManager.open(server.url() + "&polylock.createTable=true").close();
            createUserOrders(server);
            pool.setJdbcUrl("jdbc:postgresql://127.0.0.1:%1$s,localhost:%1$s/polylock".formatted(server.port()));
            pool.setUsername("polylock");
            pool.setPassword("example");
            pool.setMaximumPoolSize(1);
            pool.setValidationTimeout(Outages.PATIENCE.toMillis());
            pool.setConnectionInitSql("SET lock_timeout = 0; SELECT pg_advisory_xact_lock_shared(7)");
            var _ = granted(backend, Outages.unused(Outages.PATIENCE));
            PlainSql.execute(
                    admin,
                    "ALTER TABLE polylock ADD CHECK (current_user = 'polylock') NOT VALID; SELECT pg_advisory_lock(7)");

            for (String user : List.of("orders", "polylock")) {
                pool.setUsername(user);
                assertThatExceptionOfType(LockBackendException.class)
                        .isThrownBy(() -> backend.tryAcquire(Outages.unused(Duration.ofSeconds(1))));
            }
            PlainSql.execute(admin, "SELECT pg_advisory_unlock(7)");

            assertThat(backend.tryAcquire(Outages.unused(Outages.PATIENCE))).isInstanceOf(Acquisition.Granted.class);
        }
    }

    @Test
    void aPoolThatStartsOnTheStandbyListensOnThePrimary() throws Exception {
        String url = one.replace("//", "//127.0.0.1:" + PAIR.replicaPort() + ",") + "&ApplicationName=listening";
        JdbcTemplate primary = new JdbcTemplate(new DriverManagerDataSource(one));
        try (Pool.Client client = Pool.withFullPool(url, 2);
                LockManager locks = LockManager.of(client.backend());
                LockManager other = LockManager.open(one)) {
            Lease held = other.lock("awaited").acquire(Outages.PATIENCE);
            CompletableFuture<Lease> waiting = locks.lock("awaited").acquireAsync(Outages.PATIENCE);
            Eventually.until(
                    Outages.PATIENCE,
                    () -> !primary.queryForList(
                                    "SELECT pid FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE locktype = 'advisory' AND application_name = 'listening'")
                            .isEmpty());
            held.close();
            waiting.join().close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0A000", "08006", "57014", "P0001"})
    void aCheckThatCannotRunCostsNeitherALockNorAConnection(String state) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                Connection admin = server.connectAsAdmin()) {
            LockManager.open(server.url() + "&polylock.createTable=true").close();
            PlainSql.execute(admin, """
                    CREATE SEQUENCE questions; GRANT ALL ON questions TO polylock;
                    ALTER FUNCTION pg_walfile_name RENAME TO former_name; ALTER FUNCTION pg_partition_tree RENAME TO former_tree;
                    CREATE FUNCTION pg_catalog.pg_walfile_name(pg_lsn) RETURNS text LANGUAGE plpgsql
                    AS $$ BEGIN PERFORM nextval('public.questions'); RAISE SQLSTATE '%1$s'; END $$;
                    CREATE FUNCTION pg_catalog.pg_partition_tree(regclass) RETURNS TABLE (relid regclass) LANGUAGE plpgsql
                    AS $$ BEGIN RAISE SQLSTATE '%1$s'; END $$
                    """.formatted(state));
            for (String url : List.of(server.url(), server.url().replace("//", "//localhost:" + server.port() + ","))) {
                try (HikariDataSource pool = new HikariDataSource();
                        LockBackend backend = JdbcLockBackend.of(pool)) {
                    pool.setJdbcUrl(url);
                    pool.setMaximumPoolSize(1);
                    JdbcTemplate sql = new JdbcTemplate(pool);
                    var session = sql.queryForMap("SELECT pg_backend_pid()");

                    assertThat(backend.tryAcquire(Outages.unused(Outages.PATIENCE)))
                            .isInstanceOf(Acquisition.Granted.class);

                    assertThat(sql.queryForMap("SELECT pg_backend_pid()")).isEqualTo(session);
                    assertThat(PlainSql.isTrue(admin, "SELECT is_called FROM questions"))
                            .as("the server was asked about itself")
                            .isEqualTo(url.contains(","));
                }
            }
        }
    }

    @Test
    void aFailedLoginOfTheLocksDoesNotHideThePrimaryFromTheApplication() throws SQLException {
        try (LockManager refused = LockManager.open(list.replace("user=polylock", "user=nobody"))) {
            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(() -> refused.lock("job").tryAcquire());
        }
        DriverManager.getConnection(PAIR.urlAt(PAIR.replicaPort())).close();

        assertThatCode(() -> DriverManager.getConnection(list).close()).doesNotThrowAnyException();
    }

    @Test
    void aCloseDuringALoginLeavesNoSession() throws SQLException {
        String url = SERVER.url() + "&ApplicationName=closing&loginTimeout=30&options=-c%20post_auth_delay%3D2";
        try (LockBackend backend = LockBackend.open(BackendUrl.parse(url))) {
            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(() -> backend.tryAcquire(Outages.unused(Duration.ofMillis(500))));
        }
        DriverManager.getConnection(url).close(); // outlasts the login of the backend

        JdbcTemplate sql = new JdbcTemplate(new DriverManagerDataSource(SERVER.url()));
        Eventually.until(
                Outages.PATIENCE,
                () -> sql.queryForList("SELECT pid FROM pg_stat_activity WHERE application_name = 'closing'")
                        .isEmpty());
    }

    private static void createUserOrders(PostgresServer server) throws IOException, SQLException {
        try (Connection admin = server.connectAsAdmin();
                Statement sql = admin.createStatement();
                ResultSet file = sql.executeQuery("SHOW hba_file")) {
            assertThat(file.next()).isTrue();
            Files.writeString(
                    Path.of(file.getString(1)),
                    "host all orders 127.0.0.1/32 scram-sha-256\n",
                    StandardOpenOption.APPEND);
            sql.execute(
                    "SELECT pg_reload_conf(); CREATE ROLE orders LOGIN PASSWORD 'example'; GRANT ALL ON polylock TO orders");
        }
    }

    private static String twoWaysToTheServer() {
        return "jdbc:postgresql://127.0.0.1:" + SERVER.port() + ",localhost:" + SERVER.port()
                + "/polylock?targetServerType=primary";
    }
}
