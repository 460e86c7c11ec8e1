// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.Objects;

/** Wraps a connection to change what its user does with it. */
public final class ConnectionProxy {

    private ConnectionProxy() {}

    /** Replaces a method that has no result. */
    public static Connection replacing(Connection connection, String name, SqlAction replacement) {
        return (Connection) Proxy.newProxyInstance(
                ConnectionProxy.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals(name)) {
                        replacement.run();
                        return Void.TYPE;
                    }
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException e) {
                        throw Objects.requireNonNullElse(e.getCause(), e);
                    }
                });
    }
}
