// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.util.UUID;
import java.util.function.UnaryOperator;

/** The two sources of connections. */
public enum Pool {
    OWN,
    APPLICATION;

    /** A backend and its pool. */
    public record Client(LockBackend backend, Runnable closePool) implements AutoCloseable {
        @Override
        public void close() {
            backend.close();
            closePool.run();
        }
    }

    /** Opens a backend that has a connection and has checked its table. The pool of an application is full. */
    public Client open(String url, int size) {
        Client client = this == OWN
                ? new Client(LockBackend.open(BackendUrl.parse(url + "&polylock.pool=" + size)), () -> {})
                : withFullPool(url, size);
        ((JdbcLockBackend) client.backend()).createTable();
        granted(client.backend(), fresh("ready/" + UUID.randomUUID()));
        return client;
    }

    static Client withFullPool(String url, int size) {
        return withFullPool(url, size, UnaryOperator.identity());
    }

    static Client withFullPool(String url, int size, UnaryOperator<JdbcLockBackend> settings) {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(url);
        config.setMaximumPoolSize(size);
        HikariDataSource pool = new HikariDataSource(config);
        Eventually.until(Outages.PATIENCE, () -> pool.getHikariPoolMXBean().getTotalConnections() == size);
        return new Client(settings.apply(JdbcLockBackend.of(pool)), pool::close);
    }
}
