// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WithoutHibernateTest {

    /** Another provider of JPA need not bring the API of JTA. */
    @Test
    void theChecksOfEntityManagersNeedOnlyJpa() throws Exception {
        List<URL> urls = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (!entry.contains("hibernate-core") && !entry.contains("jakarta.transaction-api")) {
                urls.add(Path.of(entry).toUri().toURL());
            }
        }

        try (URLClassLoader loader =
                new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Method flushOnce =
                    loader.loadClass(EntityManagers.class.getName()).getDeclaredMethod("flushOnce", Runnable.class);
            flushOnce.setAccessible(true);
            AtomicInteger flushes = new AtomicInteger();

            flushOnce.invoke(null, (Runnable) flushes::incrementAndGet);

            assertThat(flushes).hasValue(1);
            assertThat(loader.getResource("jakarta/transaction/Synchronization.class"))
                    .isNull();
        }
    }
}
