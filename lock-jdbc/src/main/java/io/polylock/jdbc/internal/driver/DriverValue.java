// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import io.polylock.engine.internal.support.SafeLog;
import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A value of a driver's connection that {@code java.sql} does not show. Immutable.
 *
 * @param connectionType empty if the value cannot be read
 */
public record DriverValue(Optional<Class<?>> connectionType, List<Step> steps) {

    /** Reads a getter or a field. */
    public interface Step {
        Object read(Object owner) throws ReflectiveOperationException;
    }

    /**
     * Finds the way to a value. It is always empty if the driver is missing, has other members, or does not open them.
     *
     * @param members public getters and fields, beginning at the connection. The form {@code Type#member} is for a member of another type
     *     than the one that the previous member declares
     */
    public static DriverValue of(String connectionType, String... members) {
        try {
            Class<?> first = find(connectionType);
            Class<?> type = first;
            List<Step> steps = new ArrayList<>();
            for (String member : members) {
                int separator = member.indexOf('#');
                Class<?> owner = separator < 0 ? type : find(member.substring(0, separator));
                String name = member.substring(separator + 1);
                if (name.startsWith("get")) {
                    Method getter = owner.getMethod(name);
                    // A reference to a method that checks its caller would take much longer to link.
                    steps.add(value -> getter.invoke(value));
                    type = getter.getReturnType();
                } else {
                    Field field = owner.getDeclaredField(name);
                    field.setAccessible(true);
                    steps.add(value -> field.get(value));
                    type = field.getType();
                }
            }
            return new DriverValue(Optional.of(first), steps);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError unavailable) {
            if (unavailable instanceof ReflectiveOperationException
                    && DriverClasses.find(connectionType).isPresent()) {
                SafeLog.log(
                        Level.WARNING,
                        "this version of " + connectionType + " lacks " + String.join(".", members)
                                + ", so requests are slower or their hosts are not checked; use a version of the driver that Polylock supports");
            }
            return new DriverValue(Optional.empty(), List.of());
        }
    }

    /** Reads the value from the driver to which a connection belongs. Empty if there is none, or if the pool hides it. */
    public static <T> Optional<T> read(List<DriverValue> drivers, Connection connection, Class<T> type) {
        try {
            for (DriverValue driver : drivers) {
                if (driver.connectionType.isPresent() && connection.isWrapperFor(driver.connectionType.get())) {
                    Object value = connection.unwrap(driver.connectionType.get());
                    for (Step step : driver.steps) {
                        value = step.read(value);
                    }
                    return Optional.ofNullable(type.cast(value));
                }
            }
            return Optional.empty();
        } catch (SQLException | ReflectiveOperationException | RuntimeException closedOrHidden) {
            return Optional.empty();
        }
    }

    private static Class<?> find(String name) throws ClassNotFoundException {
        return DriverClasses.find(name).orElseThrow(() -> new ClassNotFoundException(name));
    }
}
