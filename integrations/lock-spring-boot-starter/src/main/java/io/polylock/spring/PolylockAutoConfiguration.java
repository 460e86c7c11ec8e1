// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spring.internal.advice.LockedInterceptor;
import io.polylock.spring.internal.call.CallFence;
import io.polylock.spring.internal.fence.SpringFence;
import io.polylock.spring.internal.method.LockedMethodReader;
import io.polylock.spring.internal.method.LockedMethods;
import io.polylock.spring.internal.store.JdbcStore;
import io.polylock.spring.internal.store.LockManagerOpener;
import io.polylock.spring.internal.store.LockStore;
import io.polylock.spring.internal.support.InvalidSetupException;
import io.polylock.spring.internal.support.PolylockProperties;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Configures a {@link LockManager}, {@link Locked} methods, and what the application can use with them. Each part is left out if
 * the application has a bean of its own for it.
 */
// Comes last and names no other auto-configuration, because Spring Boot moves the named ones forward, past others that
// must precede them. Beans that depend on other auto-configurations belong in LateConfiguration. Beans of Spring's own
// types are fallbacks, so that the application can still inject its single bean of such a type.
@AutoConfiguration
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@Import({
    LateConfiguration.Registrar.class,
    OptionalConfiguration.OnTransactions.class,
    OptionalConfiguration.HealthCheck.class,
    OptionalConfiguration.Actuator.class,
    OptionalConfiguration.HiddenPassword.class,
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
    static BeanFactoryHolder polylockBeanFactoryHolder() {
        return new BeanFactoryHolder();
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static LockedMethods polylockMethods(
            @Qualifier(BeanFactoryHolder.NAME) BeanFactoryHolder beans, ObjectProvider<PolylockProperties> properties) {
        return new LockedMethods(new LockedMethodReader(beans.get(), properties));
    }

    /** Reads the property by itself, because the bean exists before those of the application. */
    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static CallFence polylockFence(@Qualifier(BeanFactoryHolder.NAME) BeanFactoryHolder beans) {
        Binder settings = Binder.get(beans.get().getBean("environment", Environment.class));
        if (!settings.bind("polylock.fence", Boolean.class).orElse(false)) {
            return CallFence.OFF;
        }
        ClassLoader loader = CallFence.class.getClassLoader();
        if (!ClassUtils.isPresent("org.springframework.jdbc.datasource.ConnectionHolder", loader)) {
            throw new InvalidSetupException(
                    "polylock.fence covers JDBC and JPA transactions, but the application has no spring-jdbc",
                    "remove polylock.fence, and with R2DBC or MongoDB compare the fencing token in each write");
        }
        if (!ClassUtils.isPresent("io.polylock.jdbc.Fence", loader)) {
            throw new InvalidSetupException(
                    "polylock.fence needs the module lock-jdbc",
                    "add the dependency io.polylock:lock-jdbc; the locks stay in their store");
        }
        return new SpringFence(
                beans.get(), settings.bind("polylock.fence-table", String.class).orElse("polylock_fence"));
    }

    @Bean
    @Fallback
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static DefaultPointcutAdvisor polylockAdvisor(
            @Qualifier("polylockMethods") LockedMethods methods,
            @Qualifier("polylockFence") CallFence fence,
            @Qualifier(BeanFactoryHolder.NAME) BeanFactoryHolder beans) {
        DefaultPointcutAdvisor advisor =
                new DefaultPointcutAdvisor(methods, new LockedInterceptor(methods, fence, beans.get()));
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
                @Qualifier("polylockFence") CallFence fence,
                BeanFactory beans) {
            return LockManagerOpener.open(
                    properties,
                    stores.orderedStream().toList(),
                    fence.addListenerTo(listeners.orderedStream().toList()),
                    beans);
        }

        /** The properties and the listeners, for a manager that the application declares. */
        @Bean
        @Lazy
        @ConditionalOnMissingBean
        ManagerOptions polylockManagerOptions(
                PolylockProperties properties,
                ObjectProvider<LockListener> listeners,
                @Qualifier("polylockFence") CallFence fence) {
            return properties.managerOptions(
                    fence.addListenerTo(listeners.orderedStream().toList()));
        }

        @Bean
        @Lazy
        @DependsOnDatabaseInitialization
        JdbcStore.Migrations polylockMigrations() {
            return new JdbcStore.Migrations();
        }

        @Bean
        ManagerLifetime polylockManagerLifetime(
                ConfigurableApplicationContext context, @Qualifier("polylockMethods") LockedMethods methods) {
            return new ManagerLifetime(context, methods);
        }
    }
}
