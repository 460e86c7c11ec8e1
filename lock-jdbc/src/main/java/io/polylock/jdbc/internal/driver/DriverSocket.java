// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import io.polylock.engine.internal.support.BestEffort;
import java.net.Socket;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLSocket;

/** The socket of a connection. Everything works without it, but then no request runs on the thread of its caller. */
public final class DriverSocket {

    private static final List<DriverValue> DRIVERS = List.of(
            DriverValue.of(
                    "org.postgresql.core.BaseConnection",
                    "getQueryExecutor",
                    "org.postgresql.core.QueryExecutorBase#pgStream",
                    "getSocket"),
            DriverValue.of(
                    "com.mysql.cj.MysqlConnection",
                    "getSession",
                    "com.mysql.cj.NativeSession#getProtocol",
                    "getSocketConnection",
                    "getMysqlSocket"),
            DriverValue.of(
                    "org.mariadb.jdbc.Connection", "getClient", "org.mariadb.jdbc.client.impl.StandardClient#socket"));

    private DriverSocket() {}

    /** Whether the socket is known to close at once. One with TLS first waits for the server, for as long as for an answer. */
    public static boolean closesAtOnce(Connection connection) {
        return of(connection).filter(socket -> !(socket instanceof SSLSocket)).isPresent();
    }

    /** Closes the socket if it is known, so that a thread that waits for an answer returns. The driver sends nothing. */
    public static void close(Connection connection) {
        of(connection).ifPresent(socket -> BestEffort.quietly(socket::close));
    }

    private static Optional<Socket> of(Connection connection) {
        return DriverValue.read(DRIVERS, connection, Socket.class);
    }
}
