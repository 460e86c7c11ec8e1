// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.LockBackend;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Creation of the lock table by roles with and without the privilege to do it. */
class TableCreationIT {

    private static final int SERVICES = 8;

    private PostgresServer server;
    private Admin admin;

    @BeforeEach
    void start() {
        server = PostgresServer.start();
        admin = Admin.of(server);
    }

    @AfterEach
    void stop() {
        admin.close();
        server.close();
    }

    /** By default, only the owner of a database may create tables in it. */
    @Test
    void anExistingTableNeedsNoRightToCreateOne() {
        admin.run(
                "REVOKE ALL ON SCHEMA public FROM pg_database_owner, PUBLIC", "GRANT USAGE ON SCHEMA public TO PUBLIC");
        assertThatThrownBy(() -> open("").close())
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED))
                .hasMessageContainingAll(
                        "does not permit polylock to create the table public.polylock",
                        "GRANT CREATE ON SCHEMA \"public\" TO polylock");

        admin.run(
                TableCreation.statement(LockTable.of("polylock")),
                "GRANT SELECT, INSERT, UPDATE, DELETE ON public.polylock TO polylock");

        try (LockBackend backend = open("")) {
            assertThat(token(backend.tryAcquire(fresh("orders/42")))).isPositive();
        }
    }

    @Test
    void aMissingSchemaIsReported() {
        assertThatThrownBy(() -> open("&polylock.table=ops.locks").close())
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED))
                .hasMessageContaining("CREATE SCHEMA \"ops\"");
    }

    @Test
    @Tag("gate")
    void theErrorOfTheCreationIsReportedIfTheNextConnectionFailsToo() {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(server.url());
            pool.setMaximumPoolSize(1);
            pool.setConnectionTimeout(250);
            try (JdbcLockBackend backend = JdbcLockBackend.of(pool)) {
                assertThatThrownBy(() -> backend.tryAcquire(fresh("orders/42"))).hasMessageContaining("has no table");
                admin.run(
                        "CREATE FUNCTION disconnect() RETURNS event_trigger LANGUAGE plpgsql"
                                + " AS 'BEGIN PERFORM pg_terminate_backend(pg_backend_pid()); END'",
                        "CREATE EVENT TRIGGER disconnects ON ddl_command_start EXECUTE FUNCTION disconnect()",
                        "ALTER ROLE polylock NOLOGIN");
                assertThatThrownBy(backend::createTable)
                        .isInstanceOfSatisfying(
                                LockBackendException.class,
                                e -> assertThat(e.getSuppressed()).hasSize(1))
                        .hasMessageContaining("terminating connection");
            }
        }
    }

    @Test
    @Tag("gate")
    void servicesThatStartAtTheSameTimeCreateTheTableOnce() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(SERVICES);
        try {
            for (int round = 0; round < 5; round++) {
                CyclicBarrier start = new CyclicBarrier(SERVICES);
                List<Future<Long>> all = new ArrayList<>();
                for (int i = 0; i < SERVICES; i++) {
                    String name = "service/" + i;
                    all.add(threads.submit(() -> {
                        start.await(20, TimeUnit.SECONDS);
                        try (LockBackend backend = open("&polylock.pool=1")) {
                            return token(backend.tryAcquire(fresh(name)));
                        }
                    }));
                }
                for (Future<Long> each : all) {
                    assertThat(each.get(60, TimeUnit.SECONDS)).isPositive();
                }
                admin.run("DROP TABLE public.polylock");
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private LockBackend open(String options) {
        return PatientUrl.backend(server.url() + "&polylock.createTable=true" + options);
    }
}
