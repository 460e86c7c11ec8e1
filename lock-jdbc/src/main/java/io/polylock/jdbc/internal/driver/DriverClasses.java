// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the classes of drivers on which this module does not depend. */
public final class DriverClasses {

    private DriverClasses() {}

    /** Searches the class loader of this module, and then the context class loader of the thread. */
    public static Optional<Class<?>> find(String name) {
        return find(name, DriverClasses.class.getClassLoader())
                .or(() -> find(name, Thread.currentThread().getContextClassLoader()));
    }

    private static Optional<Class<?>> find(String name, @Nullable ClassLoader loader) {
        try {
            return Optional.of(Class.forName(name, false, loader));
        } catch (ClassNotFoundException | LinkageError absent) {
            return Optional.empty();
        }
    }
}
