// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.ReaderScenarios;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings of an application on a pooled connection have no effect. Settings of the operator of the server have. */
class SessionStateIT {

    private static PostgresServer server;
    private static Admin admin;

    private final String name = "orders/" + UUID.randomUUID();

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        admin = Admin.of(server);
        try (HikariDataSource pool = pool("SELECT 1");
                JdbcLockBackend backend = JdbcLockBackend.of(pool)) {
            backend.createTable();
        }
        admin.run(
                "CREATE ROLE bystander",
                "GRANT bystander TO polylock",
                "CREATE SCHEMA own",
                "GRANT USAGE ON SCHEMA own TO PUBLIC",
                "CREATE FUNCTION own.clock_timestamp() RETURNS timestamptz LANGUAGE sql AS $$ SELECT 'epoch'::timestamptz $$",
                "CREATE FUNCTION own.date_part(text, timestamptz) RETURNS float8 LANGUAGE sql AS 'SELECT 1.0::float8'",
                "CREATE FUNCTION own.set_config(text, text, boolean) RETURNS text LANGUAGE sql AS 'SELECT NULL::text'");
    }

    @AfterAll
    static void stop() {
        admin.close();
        server.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SET ROLE bystander",
                "SET search_path = own, pg_catalog",
                "SET default_transaction_read_only = on",
                "SET default_transaction_isolation = serializable",
                "SET default_transaction_read_only = on; SET ROLE bystander; SET search_path = own, pg_catalog"
            })
    void settingsOfTheApplicationHaveNoEffectAndStayUnchanged(String setting) throws Exception {
        try (HikariDataSource pool = pool(setting);
                JdbcLockBackend backend = JdbcLockBackend.of(pool);
                JdbcLockBackend other = open("")) {
            LockRequest earlier = fresh(name);
            long before = token(other.tryAcquire(earlier));
            assertThat(other.release(earlier)).isEqualTo(Ownership.HELD);
            for (int round = 0; round < 3; round++) {
                LockRequest request = fresh(name);
                assertThat(token(backend.tryAcquire(request))).isGreaterThan(before);
                contended(other.tryAcquire(fresh(name)));
                contended(backend.tryAcquire(fresh(name)));
                assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
                assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
            }
            new ReaderScenarios(backend, name).everyOperationWorks();
            try (Admin session = new Admin(pool.getConnection())) {
                assertThat(session.ask("SHOW role")).isEqualTo(setting.contains("ROLE") ? "bystander" : "none");
                assertThat(session.ask("SHOW search_path")).contains(setting.contains("path") ? "own" : "public");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SYSTEM", "DATABASE polylock", "ROLE polylock"})
    void aServerThatIsReadOnlyByConfigurationGrantsNothing(String scope) {
        admin.run("ALTER " + scope + " SET default_transaction_read_only = on", "SELECT pg_reload_conf()");
        try (HikariDataSource pool = pool("SELECT 1");
                JdbcLockBackend foreign = JdbcLockBackend.of(pool);
                JdbcLockBackend own = open("")) {
            Eventually.until(Duration.ofSeconds(20), () -> isReadOnly(pool));
            assertReadOnly(foreign);
            assertReadOnly(own);
        } finally {
            admin.run(
                    "SET default_transaction_read_only = off",
                    "ALTER " + scope + " RESET default_transaction_read_only",
                    "SELECT pg_reload_conf()");
        }
        assertThat(admin.ask("SELECT count(*) FROM public.polylock WHERE name = 'fenced'"))
                .isEqualTo("0");
    }

    @Test
    void aConnectionThatIsReadOnlyByItsUrlGrantsNothing() {
        try (JdbcLockBackend backend = open("&options=-c%20default_transaction_read_only=on")) {
            assertReadOnly(backend);
        }
    }

    private static void assertReadOnly(JdbcLockBackend backend) {
        assertThatThrownBy(() -> backend.tryAcquire(fresh("fenced")))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED))
                .hasMessageContaining("is read-only: a standby");
    }

    private static boolean isReadOnly(HikariDataSource pool) {
        try (Admin session = new Admin(pool.getConnection())) {
            return session.ask("SHOW default_transaction_read_only").equals("on");
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private static JdbcLockBackend open(String options) {
        return PatientUrl.backend(server.url() + options);
    }

    /** A pool that runs these commands on each new connection. */
    private static HikariDataSource pool(String commands) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(server.url());
        pool.setMaximumPoolSize(2);
        pool.setConnectionInitSql(commands);
        return pool;
    }
}
