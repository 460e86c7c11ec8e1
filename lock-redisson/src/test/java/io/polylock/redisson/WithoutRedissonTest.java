// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.SET;

import io.polylock.spi.LockBackendFactory;
import java.net.URL;
import java.net.URLClassLoader;
import org.junit.jupiter.api.Test;

/** The search for a backend asks every factory for its schemes, so a missing Redisson must not fail the URLs of other stores. */
class WithoutRedissonTest {

    @Test
    void theFactoryNamesItsSchemes() throws Exception {
        URL[] modules = {location(LockBackendFactory.class), location(RedissonLockBackendFactory.class)};
        try (URLClassLoader loader = new URLClassLoader(modules, ClassLoader.getPlatformClassLoader())) {
            Class<?> factory = loader.loadClass(RedissonLockBackendFactory.class.getName());

            Object schemes =
                    factory.getMethod("schemes").invoke(factory.getConstructor().newInstance());

            assertThat(schemes).asInstanceOf(SET).containsOnly("redisson", "redissons");
        }
    }

    private static URL location(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation();
    }
}
