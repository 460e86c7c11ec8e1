// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.BackendClients;
import io.polylock.servers.LockServer;
import io.polylock.servers.PostgresFaults;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.LockBackendTck;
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
        faults = PostgresFaults.on(server, new BackendClients());
    }

    @AfterAll
    static void stopPostgres() {
        server.close();
    }

    @Override
    protected LockBackend createBackend() {
        return new BackendClients().open(server.url());
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.of(new BackendClients().open("jdbc:postgresql://127.0.0.1:1/polylock?user=polylock"));
    }

    /** Only the superuser of the test server has a password. A failed login could lock an account of any other server. */
    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return server instanceof PostgresServer
                ? Optional.of(new BackendClients()
                        .open(server.url().replace("user=polylock", "user=postgres&password=wrong")))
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
}
