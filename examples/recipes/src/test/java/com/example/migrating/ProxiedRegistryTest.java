// SPDX-License-Identifier: Apache-2.0
package com.example.migrating;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.integration.PolylockLockRegistry;
import io.polylock.spring.Locked;
import io.polylock.spring.PolylockAutoConfiguration;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/** A registry of Spring Integration shares its locks with annotated methods, also if each has another proxy of the manager. */
class ProxiedRegistryTest {

    @AutoClose
    private final ConfigurableApplicationContext context =
            SpringApplication.run(Setup.class, "--polylock.answer-within=30s");

    private final PolylockLockRegistry registry = context.getBean(PolylockLockRegistry.class);
    private final Stock stock = context.getBean(Stock.class);

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @Import(Stock.class)
    static class Setup {

        @Bean
        LockManager proxiedManager(ManagerOptions options) {
            return ProxyFactory.getProxy(
                    LockManager.class,
                    new SingletonTargetSource(LockManager.open("memory:ProxiedRegistryTest", options)));
        }

        @Bean
        PolylockLockRegistry registry(@Lazy LockManager manager) {
            return new PolylockLockRegistry(manager);
        }
    }

    static class Stock {

        @Locked(value = "stock", waitFor = "0s")
        public boolean change(BooleanSupplier work) {
            return work.getAsBoolean();
        }
    }

    @Test
    void aLockedMethodUsesTheHoldOfTheRegistry() {
        Lock lock = registry.obtain("stock");
        assertThat(lock.tryLock()).isTrue();

        assertThat(stock.change(() -> true)).isTrue();

        lock.unlock();
    }

    @Test
    void theRegistryUsesAndRenewsTheLeaseOfALockedMethod() {
        Lock lock = registry.obtain("stock");

        assertThat(stock.change(lock::tryLock)).isTrue();

        registry.renewLock("stock", Duration.ofHours(1));
        lock.unlock();
    }
}
