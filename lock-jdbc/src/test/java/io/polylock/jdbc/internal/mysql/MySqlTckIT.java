// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.BackendClients;
import io.polylock.servers.LockServer;
import io.polylock.servers.MySqlFaults;
import io.polylock.servers.MySqlServer;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.LockBackendTck;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** The test kit on a real MariaDB or MySQL, with every fault that its harness can cause. */
@Tag("mysql")
class MySqlTckIT extends LockBackendTck {

    private static final BackendClients CLIENTS = new BackendClients();

    private static LockServer server;
    private static FaultInjector faults;

    @BeforeAll
    static void startServer() {
        server = MySqlFaults.serverForTests();
        faults = MySqlFaults.on(server, CLIENTS);
    }

    @AfterAll
    static void stopServer() {
        server.close();
    }

    @Override
    protected LockBackend createBackend() {
        return CLIENTS.open(server.url());
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        String subprotocol = server.url().split(":", 3)[1];
        return Optional.of(CLIENTS.open("jdbc:" + subprotocol + "://127.0.0.1:1/polylock?user=polylock"));
    }

    /** A failed login could lock an account of a server that this JVM has not started. */
    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return server instanceof MySqlServer own
                ? Optional.of(CLIENTS.open(own.urlWithPassword("wrong")))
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
