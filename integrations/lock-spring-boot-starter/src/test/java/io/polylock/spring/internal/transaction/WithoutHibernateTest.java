// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spring.ClassPath;
import java.lang.reflect.Method;
import java.net.URLClassLoader;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WithoutHibernateTest {

    /** Another provider of JPA need not bring the API of JTA. */
    @Test
    void theChecksOfEntityManagersNeedOnlyJpa() throws Exception {
        try (URLClassLoader loader = ClassPath.without("hibernate-core", "jakarta.transaction-api")) {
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
