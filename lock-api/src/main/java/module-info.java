// SPDX-License-Identifier: Apache-2.0
/** The API for applications, the SPI for backends, and the engine that connects them. Requires only the JDK. */
module io.polylock {
    requires static com.google.errorprone.annotations;
    requires static jdk.jfr;
    // one annotation, which only the Kotlin compiler reads
    requires static kotlin.stdlib;
    requires static org.jspecify;

    exports io.polylock;
    exports io.polylock.memory;
    exports io.polylock.spi;
    exports io.polylock.spi.support;
    // For the backends and integrations of this project alone. Not restricted to their modules, because an application
    // with a module-info may have them on the class path.
    exports io.polylock.internal.integration;
    exports io.polylock.internal.support;

    uses io.polylock.spi.LockBackendFactory;

    provides io.polylock.spi.LockBackendFactory with
            io.polylock.memory.MemoryLockBackendFactory;
}
