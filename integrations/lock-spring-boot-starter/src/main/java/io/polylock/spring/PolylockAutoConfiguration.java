// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import org.springframework.aop.config.AopConfigUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.core.type.AnnotationMetadata;

/**
 * Configures a {@link LockManager}, {@link Locked} methods, and what the application can use with them. Each part is left out if
 * the application has a bean of its own for it.
 */
// The names of classes before and after the packages changed with Spring Boot 4. A class that is missing has no effect.
@AutoConfiguration(
        afterName = {
            "org.redisson.spring.starter.RedissonAutoConfiguration",
            "org.redisson.spring.starter.RedissonAutoConfigurationV2",
            "org.redisson.spring.starter.RedissonAutoConfigurationV4",
            "org.springframework.boot.actuate.autoconfigure.metrics.CompositeMeterRegistryAutoConfiguration",
            "org.springframework.boot.autoconfigure.data.redis.RedisAutoConfiguration",
            "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
            "org.springframework.boot.autoconfigure.transaction.TransactionAutoConfiguration",
            "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
            "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration",
            "org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration"
        })
@EnableConfigurationProperties(PolylockProperties.class)
@Import({
    PolylockAutoConfiguration.ProxyCreation.class,
    LockStoreConfiguration.OnRedisson.class,
    LockStoreConfiguration.OnDataSource.class,
    LockStoreConfiguration.OnSpringDataRedis.class,
    OptionalConfiguration.OnTransactions.class,
    OptionalConfiguration.OnReactiveTransactions.class,
    OptionalConfiguration.HealthCheck.class,
    OptionalConfiguration.Metrics.class,
    OptionalConfiguration.ShedLock.class
})
public final class PolylockAutoConfiguration {

    /**
     * The order of the advice: inside the checks of permissions, and outside transactions, so that the lock is released
     * after the commit.
     */
    private static final int ORDER = Ordered.LOWEST_PRECEDENCE - 1000;

    PolylockAutoConfiguration() {}

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static LockedMethods polylockMethods(ConfigurableBeanFactory beans, ObjectProvider<PolylockProperties> properties) {
        return new LockedMethods(new LockedMethodReader(beans, properties));
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static DefaultPointcutAdvisor polylockAdvisor(LockedMethods methods, BeanFactory beans) {
        DefaultPointcutAdvisor advisor = new DefaultPointcutAdvisor(methods, new LockedInterceptor(methods, beans));
        advisor.setOrder(ORDER);
        return advisor;
    }

    /** Nested, because Spring registers it before the imported classes then, and their conditions look for the manager. */
    @Configuration(proxyBeanMethods = false)
    static class Manager {

        @Bean
        @ConditionalOnMissingBean
        LockManager polylockManager(
                PolylockProperties properties,
                ObjectProvider<LockStore> stores,
                ObjectProvider<LockListener> listeners,
                BeanFactory beans) {
            return LockManagerOpener.open(
                    properties,
                    stores.orderedStream().toList(),
                    listeners.orderedStream().toList(),
                    beans);
        }

        /** The properties and the listeners, for a manager that the application declares. */
        @Bean
        @Lazy
        @ConditionalOnMissingBean
        ManagerOptions polylockManagerOptions(PolylockProperties properties, ObjectProvider<LockListener> listeners) {
            return properties.managerOptions(listeners.orderedStream().toList());
        }

        @Bean
        @Lazy
        @DependsOnDatabaseInitialization
        JdbcStore.Migrations polylockMigrations() {
            return new JdbcStore.Migrations();
        }

        @Bean
        ManagerLifetime polylockManagerLifetime(ConfigurableApplicationContext context) {
            return new ManagerLifetime(context);
        }
    }

    /** Makes {@link Locked} work even if {@code spring.aop.auto} is false, because a lock must not be left out silently. */
    static class ProxyCreation implements ImportBeanDefinitionRegistrar {

        @Override
        public void registerBeanDefinitions(AnnotationMetadata importing, BeanDefinitionRegistry registry) {
            var unused = AopConfigUtils.registerAutoProxyCreatorIfNecessary(registry);
        }
    }
}
