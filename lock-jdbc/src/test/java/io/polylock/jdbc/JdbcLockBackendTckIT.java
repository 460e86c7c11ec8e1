// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.servers.LockServer;
import io.polylock.servers.PostgresBackendUnderTest;
import io.polylock.servers.PostgresFaults;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.LockBackendTck;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** The test kit on a real PostgreSQL, with every fault that its harness can cause. */
class JdbcLockBackendTckIT extends LockBackendTck {

    private static LockServer server;
    private static FaultInjector faults;

    @BeforeAll
    static void startPostgres() {
        server = PostgresFaults.serverForTests();
        faults = PostgresFaults.on(server, new Jdbc());
    }

    @AfterAll
    static void stopPostgres() {
        server.close();
    }

    @Override
    protected LockBackend createBackend() {
        return new Jdbc().open(server.url());
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.of(new Jdbc().open("jdbc:postgresql://127.0.0.1:1/polylock?user=polylock"));
    }

    /** Only the superuser of the test server has a password. A failed login could lock an account of any other server. */
    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return server instanceof PostgresServer
                ? Optional.of(new Jdbc().open(server.url().replace("user=polylock", "user=postgres&password=wrong")))
                : Optional.empty();
    }

    @Override
    protected FaultInjector faults() {
        return faults;
    }

    @Override
    protected Optional<String> url() {
        return Optional.of(server.url());
    }

    private record Jdbc() implements PostgresBackendUnderTest {

        private static final int CONNECTIONS = 2;

        @Override
        public LockBackend open(String url) {
            return open(BackendUrl.parse(url + "&polylock.pool=6"));
        }

        @Override
        public void createTable(String url) {
            open(BackendUrl.parse(url + "&polylock.createTable=true")).close();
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
            return new Exhausted(pool, JdbcLockBackend.of(pool), taken);
        }

        private static LockBackend open(BackendUrl url) {
            return new JdbcLockBackendFactory().open(url);
        }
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
