// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockManager;
import java.util.UUID;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * Makes {@link Locked} work in test slices such as {@code @DataJpaTest}, for which the files in META-INF/spring name it.
 * The locks are in memory, because a slice lacks the store. If a test imports {@link PolylockAutoConfiguration} itself,
 * that comes first and opens the store of the application.
 */
@AutoConfiguration(
        after = PolylockAutoConfiguration.class,
        afterName = {
            "org.springframework.boot.autoconfigure.transaction.TransactionAutoConfiguration",
            "org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration"
        })
@Import({PolylockAutoConfiguration.class, LockedBeanPostProcessor.class})
final class TestSliceAutoConfiguration {

    /** A slice lacks this default of Spring Boot, without which a bean with an interface could not be injected by its class. */
    @Bean
    @ConditionalOnProperty(name = "spring.aop.proxy-target-class", matchIfMissing = true)
    static BeanFactoryPostProcessor polylockSliceProxies() {
        return beans -> AopConfigUtils.forceAutoProxyCreatorToUseClassProxying((BeanDefinitionRegistry) beans);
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
