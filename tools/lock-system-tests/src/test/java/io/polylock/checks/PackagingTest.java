// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.memory.MemoryStore;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** lock-api finds the engine however an application has packaged the two. */
class PackagingTest {

    private static final URL API = jarOf(LockManager.class);
    private static final URL ENGINE = jarOf(MemoryStore.class);

    @Test
    void aMergedJarNeedsNoServiceFiles() throws Exception {
        try (URLClassLoader merged = new URLClassLoader(new URL[] {API, ENGINE}, ClassLoader.getPlatformClassLoader()) {
            @Override
            public Enumeration<URL> findResources(String name) {
                return Collections.emptyEnumeration();
            }
        }) {
            assertOpensAManager(merged);
        }
    }

    @Test
    void aPlugInBringsTheEngineToAHostThatHasOnlyTheApi() throws Exception {
        try (URLClassLoader host = new URLClassLoader(new URL[] {API}, ClassLoader.getPlatformClassLoader());
                URLClassLoader plugIn = new URLClassLoader(new URL[] {ENGINE}, host)) {
            assertOpensAManager(plugIn);
        }
    }

    private static void assertOpensAManager(ClassLoader loader) throws Exception {
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        Class<?> api = loader.loadClass(LockManager.class.getName());
        try (var manager = (AutoCloseable) api.getMethod("open", String.class).invoke(null, "memory:packaged")) {
            assertThat(api.getMethod("holder", String.class).invoke(manager, "orders/42"))
                    .isEqualTo(Optional.empty());
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    private static URL jarOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }
}
