// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.internal.connection.DriverClasses;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * The flags that the server sends with each reply. They tell without a request whether a transaction is open, which {@code java.sql}
 * cannot: its autocommit mode stays on after a plain BEGIN. Both drivers have public methods for them.
 */
final class ServerStatus {

    static final int IN_TRANSACTION = 1;
    static final int AUTOCOMMIT = 2;

    private static final List<Getters> DRIVERS = Stream.of(
                    getters("com.mysql.cj.MysqlConnection", "getSession", "getServerSession", "getStatusFlags"),
                    getters("org.mariadb.jdbc.Connection", "getContext", "getServerStatus"))
            .flatMap(Optional::stream)
            .toList();

    /** The methods that lead from the connection of a driver to the flags. */
    private record Getters(Class<?> connectionType, List<Method> methods) {}

    private ServerStatus() {}

    /** Empty if the driver is unknown, or if the pool hides it. */
    static OptionalInt of(Connection connection) throws SQLException {
        for (Getters driver : DRIVERS) {
            if (connection.isWrapperFor(driver.connectionType())) {
                return read(connection.unwrap(driver.connectionType()), driver.methods());
            }
        }
        return OptionalInt.empty();
    }

    private static OptionalInt read(Object connection, List<Method> methods) {
        try {
            Object value = connection;
            for (Method method : methods) {
                value = method.invoke(value);
            }
            return OptionalInt.of((Integer) value);
        } catch (ReflectiveOperationException | RuntimeException closedOrHidden) {
            return OptionalInt.empty();
        }
    }

    private static Optional<Getters> getters(String connectionType, String... names) {
        return DriverClasses.find(connectionType).flatMap(first -> {
            try {
                List<Method> methods = new ArrayList<>();
                for (String name : names) {
                    Class<?> type = methods.isEmpty()
                            ? first
                            : methods.get(methods.size() - 1).getReturnType();
                    methods.add(type.getMethod(name));
                }
                return Optional.of(new Getters(first, methods));
            } catch (NoSuchMethodException | LinkageError otherVersion) {
                return Optional.empty();
            }
        });
    }
}
