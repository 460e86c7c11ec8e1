// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.PostgresServer;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A connection of the application that moves to another host during a request, as those of some drivers do. */
@Tag("gate")
class ChangeOfHostIT {

    private final AtomicBoolean mayMove = new AtomicBoolean();

    @Test
    void theOutcomeIsUnknownAlthoughTheStatementHasSucceeded() throws SQLException {
        try (PostgresServer server = PostgresServer.start();
                Connection other = DriverManager.getConnection(server.url().replace("127.0.0.1", "localhost"));
                JdbcLockBackend backend = JdbcLockBackend.of(new DriverManagerDataSource(server.url()) {
                    @Override
                    public Connection getConnection() throws SQLException {
                        return moving(super.getConnection(), other);
                    }
                })) {
            backend.createTable();
            mayMove.set(true);

            LockBackendException failure = failure(() -> backend.tryAcquire(fresh("job")));

            assertThat(failure).hasMessageContaining("another host");
            assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
        }
    }

    /** Leads to the second connection once it has prepared a statement on the table of the locks. */
    private Connection moving(Connection first, Connection second) {
        AtomicBoolean hasMoved = new AtomicBoolean();
        return (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (_, method, arguments) -> {
                    if (mayMove.get()
                            && method.getName().equals("prepareStatement")
                            && String.valueOf(arguments[0]).contains("polylock")) {
                        hasMoved.set(true);
                    }
                    try {
                        return method.invoke(hasMoved.get() ? second : first, arguments);
                    } catch (InvocationTargetException e) {
                        throw Objects.requireNonNullElse(e.getCause(), e);
                    }
                });
    }
}
