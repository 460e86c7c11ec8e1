// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockManager;
import io.polylock.spring.internal.advice.SliceProxies;
import java.util.UUID;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;

/**
 * Makes {@link Locked} work in test slices such as {@code @DataJpaTest}, for which the files in META-INF/spring name it.
 * The locks are in memory, because a slice lacks the store. If a test imports {@link PolylockAutoConfiguration} itself,
 * that comes first and opens the store of the application.
 */
@AutoConfiguration(after = PolylockAutoConfiguration.class)
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@Import({PolylockAutoConfiguration.class, LockedBeanPostProcessor.class})
final class TestSliceAutoConfiguration {

    @Bean
    @ConditionalOnProperty(name = "spring.aop.proxy-target-class", matchIfMissing = true)
    static BeanFactoryPostProcessor polylockSliceProxies() {
        // Added by hand, so that it runs before the proxy creator.
        return beans -> beans.addBeanPostProcessor(new SliceProxies(beans));
    }

    /** Nested, because Spring registers it before the imported classes then. */
    @Configuration(proxyBeanMethods = false)
    static class Manager {

        @Bean
        @ConditionalOnMissingBean
        LockManager polylockSliceManager() {
            return LockManager.open("memory:slice-" + UUID.randomUUID());
        }
    }
}
