// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static io.polylock.engine.internal.GarbageCollection.assertCollected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockManager;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import jdk.jfr.Recording;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that an application server can unload an application that has used the library. */
@Timeout(120)
class ClassLoaderTest {

    @Test
    void aClassLoaderIsCollectedAfterItsManagersAreClosed() throws Exception {
        assertCollected(useInNewClassLoader());
    }

    @Test
    void aClassLoaderIsCollectedDuringAFlightRecording() throws Exception {
        try (Recording recording = new Recording()) {
            recording.start();
            assertCollected(useInNewClassLoader());
        }
    }

    private static WeakReference<ClassLoader> useInNewClassLoader() throws Exception {
        URL classes = LockManager.class.getProtectionDomain().getCodeSource().getLocation();
        URL engine = Engine.class.getProtectionDomain().getCodeSource().getLocation();
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes, engine}, ClassLoader.getPlatformClassLoader())) {
            Thread.currentThread().setContextClassLoader(loader);
            use(loader);
            return new WeakReference<>(loader);
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    /** Waits for a held lock, because this makes the manager compare lock names, which has kept a class loader before. */
    private static void waitUntilTimeout(Object lock) {
        assertThatThrownBy(() ->
                        lock.getClass().getMethod("acquire", Duration.class).invoke(lock, Duration.ofMillis(1)))
                .hasCauseInstanceOf(RuntimeException.class);
    }

    private static void use(ClassLoader loader) throws Exception {
        Class<?> optionsType = loader.loadClass("io.polylock.ManagerOptions");
        assertThat(optionsType).isNotEqualTo(io.polylock.ManagerOptions.class);
        Object options = optionsType
                .getMethod("withCloseGrace", Duration.class)
                .invoke(optionsType.getField("DEFAULTS").get(null), Duration.ZERO);
        Object manager = loader.loadClass("io.polylock.LockManager")
                .getMethod("open", String.class, optionsType)
                .invoke(null, "memory:dropped", options);
        try (AutoCloseable closing = (AutoCloseable) manager) {
            Object lock = manager.getClass().getMethod("lock", String.class).invoke(closing, "a");
            Object lease = lock.getClass().getMethod("acquire", Duration.class).invoke(lock, Duration.ofSeconds(30));
            waitUntilTimeout(manager.getClass().getMethod("lock", String.class).invoke(closing, "a"));
            lease.getClass().getMethod("release").invoke(lease);
            // this lease is not released, so that closing the manager loses it and logs a message
            assertThat(lock.getClass().getMethod("acquire", Duration.class).invoke(lock, Duration.ofSeconds(30)))
                    .isNotNull();
        }
    }
}
