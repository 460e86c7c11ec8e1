// SPDX-License-Identifier: Apache-2.0
/** The engine that waits and renews, helpers for backends, and locks in memory. Requires only the JDK and the API. */
module io.polylock.engine {
    requires transitive io.polylock;
    requires static com.google.errorprone.annotations;
    requires static jdk.jfr;
    requires static org.jspecify;

    exports io.polylock.memory;
    exports io.polylock.spi.support;
    // For the backends and integrations of this project alone. Not restricted to their modules, because an application
    // with a module-info may have them on the class path.
    exports io.polylock.engine.internal.integration;
    exports io.polylock.engine.internal.support;

    provides io.polylock.internal.EngineProvider with
            io.polylock.engine.internal.DefaultEngineProvider;
    provides io.polylock.spi.LockBackendFactory with
            io.polylock.memory.MemoryLockBackendFactory;
}
