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
import io.polylock.jdbc.Internals;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A lock table that is partitioned by name. */
class PartitionedTableIT {

    private static final int PARTITIONS = 4;
    private static final int ROWS = 40;

    private static PostgresServer server;
    private static Admin admin;
    private static HikariDataSource pool;

    private JdbcLockBackend backend;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        admin = Admin.of(server);
        pool = new HikariDataSource();
        pool.setJdbcUrl(server.url());
    }

    @AfterAll
    static void stop() {
        pool.close();
        admin.close();
        server.close();
    }

    @BeforeEach
    void create() {
        String definition = TableCreation.statement(LockTable.of("polylock"));
        admin.run(definition.substring(0, definition.indexOf(") WITH (")) + ") PARTITION BY HASH (name)");
        for (int i = 0; i < PARTITIONS; i++) {
            admin.run("CREATE TABLE public.polylock_" + i + " PARTITION OF public.polylock FOR VALUES WITH (MODULUS "
                    + PARTITIONS + ", REMAINDER " + i + ")");
        }
        admin.run("GRANT SELECT, INSERT, UPDATE, DELETE ON public.polylock TO polylock");
        backend = JdbcLockBackend.of(pool);
    }

    @AfterEach
    void drop() {
        backend.close();
        admin.run("DROP TABLE public.polylock");
    }

    @Test
    void everyOperationWorks() throws Exception {
        AllOperations.assertWork(backend);
    }

    @Test
    void theCleanupDeletesNoHeldLock() {
        List<LockRequest> held = new ArrayList<>();
        for (int i = 0; i < ROWS; i++) {
            LockRequest request = fresh("held " + i);
            assertThat(token(backend.tryAcquire(request))).isPositive();
            held.add(request);
        }
        admin.run("INSERT INTO public.polylock SELECT 'idle ' || i, NULL, '', 1, now(), now() - interval '2 hours'"
                + " FROM generate_series(1, " + ROWS + ") AS i");

        assertThat(Internals.deleteIdleRows(backend, Retention.DEFAULT.duration()))
                .isEqualTo(ROWS);

        for (LockRequest each : held) {
            contended(backend.tryAcquire(fresh(each.name().value())));
            assertThat(backend.renew(each)).isEqualTo(Ownership.HELD);
            assertThat(backend.release(each)).isEqualTo(Ownership.HELD);
            assertThat(token(backend.tryAcquire(each))).isPositive();
        }
        assertThat(Internals.deleteIdleRows(backend, Duration.ZERO)).isZero();
    }

    @Test
    void anUnloggedPartitionIsRefused() {
        admin.run("ALTER TABLE public.polylock_2 SET UNLOGGED");
        assertThatThrownBy(() -> backend.tryAcquire(fresh("orders/42")))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED))
                .hasMessageContaining("this corrects it: ALTER TABLE public.polylock_2 SET LOGGED");
        admin.run("ALTER TABLE public.polylock_2 SET LOGGED");
        assertThat(token(backend.tryAcquire(fresh("orders/42")))).isPositive();
    }
}
