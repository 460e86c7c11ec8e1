// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import io.polylock.internal.support.SafeLog;
import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.sql.Connection;
import java.util.List;

/** The proxy by which Connector/J replaces a broken connection if the URL has several hosts. */
public final class FailoverProxy {

    private static final String PROXY_CLASS = "com.mysql.cj.jdbc.ha.MultiHostConnectionProxy";

    private static final List<DriverValue> PROXY = List.of(DriverValue.of(
            "com.mysql.cj.jdbc.JdbcConnection",
            "getMultiHostParentProxy",
            "com.mysql.cj.jdbc.ha.MultiHostMySQLConnection#thisAsProxy"));

    private FailoverProxy() {}

    /**
     * Sets the flags with which the proxy refuses all statements and opens no new connection. The flags are private, but the proxy's {@code close}
     * would wait for a running statement, and could deadlock with it. Does nothing if there is no proxy.
     *
     * @param connection the result of {@link LentConnection#toPresentServer}
     */
    public static void markAsClosed(Connection connection) {
        DriverValue.read(PROXY, connection, Object.class).ifPresent(FailoverProxy::setFlags);
    }

    private static void setFlags(Object proxy) {
        try {
            Class<?> type = Class.forName(PROXY_CLASS, false, proxy.getClass().getClassLoader());
            for (String name : List.of("closedExplicitly", "isClosed")) {
                Field flag = type.getDeclaredField(name);
                flag.setAccessible(true);
                flag.setBoolean(proxy, true);
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            SafeLog.logFailure(
                    Level.WARNING,
                    "this version of Connector/J may reconnect a holder that the fence has aborted; use one that Polylock supports",
                    e);
        }
    }
}
