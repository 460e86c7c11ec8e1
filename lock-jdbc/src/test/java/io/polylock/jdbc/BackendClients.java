// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.servers.JdbcBackendUnderTest;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Opens the clients that the test kit needs, on any database and through the public API. */
public final class BackendClients implements JdbcBackendUnderTest {

    private static final int CONNECTIONS = 2;

    @Override
    public LockBackend open(String url) {
        return open(withOption(url, "polylock.pool=6"));
    }

    @Override
    public void createTable(String url) {
        open(withOption(url, "polylock.createTable=true")).close();
    }

    @Override
    public FaultInjector.Pool exhaust(String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(CONNECTIONS);
        List<Connection> taken = new ArrayList<>();
        try {
            for (int i = 0; i < CONNECTIONS; i++) {
                taken.add(pool.getConnection());
            }
        } catch (SQLException e) {
            pool.close();
            throw new IllegalStateException(e);
        }
        return new Exhausted(pool, JdbcLockBackend.of(pool).withSharedPool(), taken);
    }

    private static LockBackend open(BackendUrl url) {
        return new JdbcLockBackendFactory().open(url);
    }

    private static BackendUrl withOption(String url, String option) {
        return BackendUrl.parse(url + (url.contains("?") ? "&" : "?") + option);
    }

    private record Exhausted(HikariDataSource pool, LockBackend backend, List<Connection> taken)
            implements FaultInjector.Pool {

        @Override
        public void giveBack() {
            for (Connection each : taken) {
                try {
                    each.close();
                } catch (SQLException e) {
                    throw new IllegalStateException(e);
                }
            }
        }

        @Override
        public void close() {
            pool.close();
        }
    }
}
