// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.SafeLog;
import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * The proxy by which Connector/J or MariaDB's driver replaces a broken connection if the URL has several hosts.
 *
 * <p>{@code jdbc:mysql:replication} puts a second proxy around it. The connection locks the outer proxy first, and its statements lock
 * it last. So a pool that closes the connection on another thread can deadlock with a statement.
 */
public final class FailoverProxy {

    private static final String CONNECTION = "com.mysql.cj.jdbc.JdbcConnection";
    private static final String PROXY_OF_WRAPPER = "com.mysql.cj.jdbc.ha.MultiHostMySQLConnection#thisAsProxy";
    private static final String PROXY_CLASS = "com.mysql.cj.jdbc.ha.MultiHostConnectionProxy";
    private static final String REPLICATION_CLASS = "com.mysql.cj.jdbc.ha.ReplicationConnectionProxy";
    private static final String POOLED_CLASS = "com.mysql.cj.jdbc.WrapperBase$ConnectionErrorFiringInvocationHandler";
    private static final String MARIADB_CLASS = "org.mariadb.jdbc.client.impl.MultiPrimaryClient";

    private static final List<DriverValue> INNER =
            List.of(DriverValue.of(CONNECTION, "getMultiHostParentProxy", PROXY_OF_WRAPPER));
    private static final List<DriverValue> OUTER =
            List.of(DriverValue.of(CONNECTION, "getMultiHostSafeProxy", PROXY_OF_WRAPPER));

    private FailoverProxy() {}

    /**
     * Returns the connection that an abort must end. The connections of Connector/J's {@code XADataSource} and
     * {@code ConnectionPoolDataSource} hide it, and its proxy, behind a further wrapper.
     */
    public static Connection physical(Connection lent) {
        Connection driver =
                LentConnection.ofDriver(LentConnection.ofDriver(lent)); // Tomcat unwraps only its own wrapper.
        if (Proxy.isProxyClass(driver.getClass())) {
            InvocationHandler handler = Proxy.getInvocationHandler(driver);
            if (handler.getClass().getName().equals(POOLED_CLASS)) {
                try {
                    driver = (Connection)
                            field(handler, POOLED_CLASS, "invokeOn").get(handler);
                } catch (ReflectiveOperationException | RuntimeException e) {
                    warn(e);
                }
            }
        }
        return LentConnection.toPresentServer(driver);
    }

    /**
     * Sets the flags with which Connector/J's proxy refuses all statements and opens no new connection. The flags are private, but the proxy's {@code close}
     * would wait for a running statement, and could deadlock with it. Does nothing if there is no proxy.
     *
     * @param connection the result of {@link #physical}
     */
    public static void markAsClosed(Connection connection) {
        DriverValue.read(INNER, connection, Object.class).ifPresent(proxy -> {
            try {
                field(proxy, PROXY_CLASS, "closedExplicitly").setBoolean(proxy, true);
                field(proxy, PROXY_CLASS, "isClosed").setBoolean(proxy, true);
            } catch (ReflectiveOperationException | RuntimeException e) {
                warn(e);
            }
        });
    }

    /**
     * Returns the step that ends the connections of Connector/J's proxy to its other hosts. The step runs in the background, because a
     * pool that closes the proxy keeps its lock while it waits for a silent host. It does nothing if there is no proxy.
     *
     * @param connection the result of {@link #physical}; still open, because a closed one hides its proxy
     */
    public static Runnable abortOnOtherHosts(Connection connection, Executor background) {
        Optional<Connection> proxy = DriverValue.read(INNER, connection, InvocationHandler.class)
                .map(handler -> (Connection) Proxy.newProxyInstance(
                        Connection.class.getClassLoader(), new Class<?>[] {Connection.class}, handler));
        return () ->
                proxy.ifPresent(found -> background.execute(() -> BestEffort.quietly(() -> found.abort(background))));
    }

    /** Returns whether MariaDB's driver has a proxy for the connection. */
    public static boolean isOfMariaDb(Connection connection) {
        return mariaDbProxy(connection).isPresent();
    }

    /**
     * Makes MariaDB's proxy refuse new statements, and lets the running one finish. Does nothing if there is no such proxy.
     *
     * @return the step that ends the refusal; until it runs, the proxy also ignores {@code abort} and {@code close}
     */
    static Runnable refuseStatements(Connection connection) {
        Optional<AutoCloseable> proxy = mariaDbProxy(connection);
        try {
            if (proxy.isPresent() && !connection.isClosed()) {
                Field closed = field(proxy.get(), MARIADB_CLASS, "closed");
                closed.setBoolean(proxy.get(), true);
                return () -> BestEffort.quietly(() -> closed.setBoolean(proxy.get(), false));
            }
        } catch (SQLException | ReflectiveOperationException | RuntimeException e) {
            warn(e);
        }
        return () -> {};
    }

    /**
     * Closes the connection that MariaDB's proxy has opened during or after its own close. With a replication URL, only this field still
     * has it. Does nothing if there is no such proxy.
     */
    static void closeAgain(Connection connection) {
        mariaDbProxy(connection)
                .ifPresent(proxy -> BestEffort.quietly(() -> ((AutoCloseable)
                                field(proxy, MARIADB_CLASS, "currentClient").get(proxy))
                        .close()));
    }

    /**
     * Makes the replication proxy pass all calls to the connection. It then takes no second lock, and opens no new connection.
     *
     * @param connection the result of {@link #physical}
     * @return the inner proxies, which the caller must abort after the connection; empty without a replication proxy
     */
    public static List<Connection> detachFromReplication(Connection connection) {
        List<Connection> detached = new ArrayList<>();
        replicationProxy(connection).ifPresent(proxy -> {
            try {
                field(proxy, PROXY_CLASS, "thisAsConnection").set(proxy, connection);
                field(proxy, PROXY_CLASS, "currentConnection").set(proxy, connection);
                for (String name : List.of("sourceConnection", "replicasConnection")) {
                    Field inner = field(proxy, REPLICATION_CLASS, name);
                    Optional.ofNullable((Connection) inner.get(proxy)).ifPresent(detached::add);
                    inner.set(proxy, standIn(inner.getType(), connection));
                }
                field(proxy, PROXY_CLASS, "isClosed").setBoolean(proxy, true); // for pools that do not validate
                leaveGroup(proxy);
            } catch (ReflectiveOperationException | RuntimeException e) {
                warn(e);
            }
        });
        return detached;
    }

    /** Returns a connection whose statements do not pass through the inner proxy. Without a replication proxy, that is the lent one. */
    public static Connection withoutReplication(Connection lent) {
        return replicationProxy(lent).isPresent() ? LentConnection.toPresentServer(lent) : lent;
    }

    private static Optional<AutoCloseable> mariaDbProxy(Connection connection) {
        return MariaDbClient.of(connection)
                .map(MariaDbClient::client)
                .filter(client -> DriverClasses.find(MARIADB_CLASS)
                        .filter(type -> type.isInstance(client))
                        .isPresent());
    }

    private static Optional<Object> replicationProxy(Connection connection) {
        return DriverValue.read(OUTER, connection, Object.class)
                .filter(proxy -> proxy.getClass().getName().equals(REPLICATION_CLASS));
    }

    /** A {@code replicationConnectionGroup} would change the hosts of the proxy, which could reconnect it. */
    private static void leaveGroup(Object proxy) throws ReflectiveOperationException {
        Field ofGroup = field(proxy, REPLICATION_CLASS, "connectionGroup");
        Field member = field(proxy, REPLICATION_CLASS, "thisAsReplicationConnection");
        Object group = ofGroup.get(proxy);
        if (group != null) {
            ofGroup.set(proxy, null); // Otherwise the group would count the connection again when it is closed.
            group.getClass()
                    .getMethod("handleCloseConnection", member.getType())
                    .invoke(group, member.get(proxy));
        }
    }

    /** Passes calls to the connection, but never reports that it is closed, because a running {@code setReadOnly} would then reconnect. */
    private static Object standIn(Class<?> type, Connection connection) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            try {
                return method.getName().equals("isClosed") ? false : method.invoke(connection, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        });
    }

    private static Field field(Object proxy, String type, String name) throws ReflectiveOperationException {
        Field field =
                Class.forName(type, false, proxy.getClass().getClassLoader()).getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    private static void warn(Exception cause) {
        SafeLog.logFailure(
                Level.WARNING,
                "this version of the JDBC driver may reconnect or block a holder that the fence has aborted; use one that Polylock supports",
                cause);
    }
}
