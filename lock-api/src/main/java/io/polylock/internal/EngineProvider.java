// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import java.util.ServiceLoader;

/** The service through which lock-api creates the objects that lock-engine implements. */
public interface EngineProvider {

    /** Creates a manager, which closes the backend together with itself. */
    LockManager newManager(LockBackend backend, ManagerOptions options);

    /** Creates the timer and the thread pools of the system clock. */
    LockClock.Workers newWorkers(String name);

    /** Searches the class loader of lock-api, and throws {@link IllegalStateException} if lock-engine is missing. */
    static EngineProvider find() {
        return ServiceLoader.load(EngineProvider.class, EngineProvider.class.getClassLoader())
                .findFirst()
                .orElseGet(EngineProvider::findByName);
    }

    /** A tool that merges jars may drop the service file, or rename the classes without it. */
    private static EngineProvider findByName() {
        try {
            return Class.forName("io.polylock.engine.internal.DefaultEngineProvider")
                    .asSubclass(EngineProvider.class)
                    .getConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "the engine of Polylock is not on the class path; add io.polylock:lock-engine", e);
        }
    }
}
