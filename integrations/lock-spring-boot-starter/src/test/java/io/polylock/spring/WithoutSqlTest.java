// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLClassLoader;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.util.ClassUtils;

class WithoutSqlTest {

    static class Job implements Supplier<String> {
        @Override
        @Locked("job")
        public String get() {
            return CurrentLease.get().lockName();
        }
    }

    public static final class Start implements Runnable {
        @Override
        public void run() {
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                    .withPropertyValues("polylock.url=memory:WithoutSqlTest")
                    .withBean("job", Job.class)
                    .run(context -> assertThat(
                                    context.getBean("job", Supplier.class).get())
                            .isEqualTo("job"));
        }
    }

    @Test
    void anApplicationWithoutSqlLibrariesStartsAndLocks() throws Exception {
        try (URLClassLoader loader =
                ClassPath.without("HikariCP", "lock-jdbc", "spring-jdbc", "spring-orm", "hibernate-core")) {
            assertThat(loader.getResource("com/zaxxer/hikari/HikariDataSource.class"))
                    .isNull();

            Runnable start = loader.loadClass(Start.class.getName())
                    .asSubclass(Runnable.class)
                    .getConstructor()
                    .newInstance();
            ClassLoader before = ClassUtils.overrideThreadContextClassLoader(loader);
            try {
                start.run();
            } finally {
                Thread.currentThread().setContextClassLoader(before);
            }
        }
    }
}
