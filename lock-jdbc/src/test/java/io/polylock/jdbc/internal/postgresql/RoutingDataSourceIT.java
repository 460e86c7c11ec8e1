// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.LockBackend;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** A data source that selects the database of a tenant by the calling thread. */
@Tag("gate")
class RoutingDataSourceIT {

    @AutoClose
    private final HikariDataSource tenant = new HikariDataSource();

    @ParameterizedTest
    @ValueSource(strings = {"acme", "no tenant"})
    void isRefusedWithoutADefaultTarget(String key) {
        AbstractRoutingDataSource routing = routing(key);
        routing.afterPropertiesSet();
        try (LockBackend backend = JdbcLockBackend.of(routing)) {
            LockBackendException failure = failure(() -> backend.tryAcquire(fresh("job")));
            assertThat(failure).hasMessageContainingAll("thread", "default target");
            assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
        }
    }

    @Test
    void keepsAllLocksInTheDefaultTarget() throws InterruptedException {
        try (PostgresServer server = PostgresServer.start();
                HikariDataSource shared = new HikariDataSource()) {
            shared.setJdbcUrl(server.url());
            AbstractRoutingDataSource routing = routing("acme");
            routing.setDefaultTargetDataSource(shared);
            routing.afterPropertiesSet();
            try (JdbcLockBackend backend = JdbcLockBackend.of(routing)) {
                tenant.close();
                backend.createTable();
                AllOperations.assertWork(backend);
            }
        }
    }

    private AbstractRoutingDataSource routing(String key) {
        Thread tenantThread = Thread.currentThread();
        AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                return Thread.currentThread().equals(tenantThread) ? key : "no tenant";
            }
        };
        routing.setTargetDataSources(Map.of("acme", tenant));
        return routing;
    }
}
