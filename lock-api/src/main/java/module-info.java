// SPDX-License-Identifier: Apache-2.0
/** The API for applications, and the SPI for backends. Requires only the JDK. */
module io.polylock {
    // one annotation, which only the Kotlin compiler reads
    requires static kotlin.stdlib;
    requires static org.jspecify;

    exports io.polylock;
    exports io.polylock.spi;
    // For the modules of this project alone. Not restricted to them, because an application may have them on the class
    // path.
    exports io.polylock.internal;

    uses io.polylock.internal.EngineProvider;
    uses io.polylock.spi.LockBackendFactory;
}
