// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * The object that has the socket of a connection of MariaDB's driver. With the driver's own pool, {@code abort} and {@code close} of the
 * connection return it to that pool, which in some versions lends it again while its user goes on writing.
 */
record MariaDbClient(AutoCloseable client) {

    private static final List<DriverValue> CLIENT = List.of(DriverValue.of("org.mariadb.jdbc.Connection", "getClient"));

    /** Empty for another driver, or if the pool hides the driver. */
    static Optional<MariaDbClient> of(Connection connection) {
        return DriverValue.read(CLIENT, connection, AutoCloseable.class).map(MariaDbClient::new);
    }

    void abort() throws ReflectiveOperationException {
        Class.forName("org.mariadb.jdbc.client.Client", false, client.getClass().getClassLoader())
                .getMethod("abort", Executor.class)
                .invoke(client, (Executor) Runnable::run);
    }
}
