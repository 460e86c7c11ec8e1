// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import java.util.Optional;
import java.util.ServiceLoader;

/** The service through which lock-api creates the objects that lock-engine implements. */
public interface EngineProvider {

    /** Creates a manager, which closes the backend together with itself. */
    LockManager newManager(LockBackend backend, ManagerOptions options);

    /** Creates the timer and the thread pools of the system clock. */
    LockClock.Workers newWorkers(String name);

    /** Searches beside lock-api, and then in the context class loader of the thread, which a plug-in may have. */
    static EngineProvider find() {
        return ServiceLoader.load(EngineProvider.class, EngineProvider.class.getClassLoader())
                .findFirst()
                .or(EngineProvider::findByName)
                .or(() -> ServiceLoader.load(EngineProvider.class).findFirst())
                .orElseThrow(() -> new IllegalStateException(
                        "the engine of Polylock is not on the class path; add io.polylock:lock-engine"));
    }

    /** A tool that merges jars may drop the service file, or rename the classes without it. */
    private static Optional<EngineProvider> findByName() {
        try {
            return Optional.of(Class.forName("io.polylock.engine.internal.DefaultEngineProvider")
                    .asSubclass(EngineProvider.class)
                    .getConstructor()
                    .newInstance());
        } catch (ReflectiveOperationException _) {
            return Optional.empty();
        }
    }
}
