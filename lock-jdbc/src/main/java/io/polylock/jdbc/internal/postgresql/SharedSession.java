// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.Objects;

/** A connection whose session a proxy such as PgBouncer also lends to other clients. */
final class SharedSession {

    private SharedSession() {}

    /**
     * Wraps a connection so that it ignores the isolation level that HikariCP sets. The level would stay in the session, and apply to
     * the transactions of the application. The statements of the backend work at every level.
     */
    static Connection keepingIsolation(Connection connection) {
        return (Connection) Proxy.newProxyInstance(
                SharedSession.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("setTransactionIsolation")
                                ? Void.TYPE
                                : method.invoke(connection, arguments);
                    } catch (InvocationTargetException e) {
                        throw Objects.requireNonNullElse(e.getCause(), e);
                    }
                });
    }
}
