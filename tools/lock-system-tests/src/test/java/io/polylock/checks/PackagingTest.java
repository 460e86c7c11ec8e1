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

/** A tool that merges jars may drop their service files. */
class MergedJarTest {

    @Test
    void theApiFindsTheEngineAndABackendWithoutServiceFiles() throws Exception {
        URL[] jars = {jarOf(LockManager.class), jarOf(MemoryStore.class)};
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader merged = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader()) {
            @Override
            public Enumeration<URL> findResources(String name) {
                return Collections.emptyEnumeration();
            }
        }) {
            Thread.currentThread().setContextClassLoader(merged);
            Class<?> api = merged.loadClass(LockManager.class.getName());
            try (var manager =
                    (AutoCloseable) api.getMethod("open", String.class).invoke(null, "memory:merged")) {
                assertThat(api.getMethod("holder", String.class).invoke(manager, "orders/42"))
                        .isEqualTo(Optional.empty());
            }
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    private static URL jarOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }
}
