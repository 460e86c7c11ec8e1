// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.polylock.LockManager;
import io.polylock.micrometer.PolylockMetrics;
import io.polylock.shedlock.MigratingLockProvider;
import io.polylock.shedlock.PolylockLockProvider;
import io.polylock.spring.internal.call.CallFence;
import io.polylock.spring.internal.call.Transactions;
import io.polylock.spring.internal.support.PolylockProperties;
import io.polylock.spring.internal.transaction.SpringTransactions;
import io.polylock.spring.internal.transaction.TransactionEvents;
import io.polylock.spring.internal.transaction.TransactionEventsRegistrar;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import net.javacrumbs.shedlock.core.LockProvider;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.transaction.TransactionExecutionListener;

/**
 * Beans for libraries that the application may lack. Each class has its own conditions, because Spring cannot read a class
 * whose methods mention a missing type.
 */
final class OptionalConfiguration {

    private OptionalConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(TransactionExecutionListener.class)
    static class OnTransactions {

        @Bean
        Transactions polylockTransactionEnd() {
            return new SpringTransactions();
        }

        @Bean
        static TransactionEventsRegistrar polylockTransactionEventsRegistrar(
                @Qualifier("polylockFence") CallFence fence) {
            return new TransactionEventsRegistrar(fence);
        }

        /** Spring Boot registers this listener with the transaction managers that it configures. */
        @Bean
        @Fallback
        TransactionExecutionListener polylockLostLockGuard() {
            return new TransactionEvents();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
    @ConditionalOnEnabledHealthIndicator("polylock")
    static class HealthCheck {

        @Bean
        @Fallback
        @ConditionalOnMissingBean(name = "polylockHealthIndicator")
        HealthIndicator polylockHealthIndicator(ObjectProvider<LockManager> managers, PolylockProperties properties) {
            return new PolylockHealthIndicator(managers, properties.answerWithin());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({Endpoint.class, ConditionalOnAvailableEndpoint.class})
    @ConditionalOnSingleCandidate(LockManager.class)
    static class Actuator {

        @Bean
        @ConditionalOnMissingBean
        @ConditionalOnAvailableEndpoint
        LocksEndpoint polylockLocksEndpoint(LockManager manager, PolylockProperties properties) {
            return new LocksEndpoint(manager, properties.answerWithin());
        }
    }

    /** Hides the password, and the source of its placeholder, also if the actuator shows the values of properties. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SanitizingFunction.class)
    @ConditionalOnProperty("polylock.password")
    static class HiddenPassword {

        @Bean
        @Fallback
        SanitizingFunction polylockHiddenPassword(PolylockProperties properties) {
            return data -> data.getKey().matches("(?i)polylock[._]password")
                            || (!properties.password().isEmpty()
                                    && properties.password().equals(data.getValue()))
                    ? data.withSanitizedValue()
                    : data;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({MeterRegistry.class, PolylockMetrics.class})
    @ConditionalOnSingleCandidate(MeterRegistry.class)
    static class Metrics {

        @Bean
        @ConditionalOnMissingBean
        PolylockMetrics polylockMetrics(MeterRegistry registry) {
            return new PolylockMetrics(registry);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({LockProvider.class, PolylockLockProvider.class})
    @ConditionalOnSingleCandidate(LockManager.class)
    static class ShedLock {

        @Bean
        @ConditionalOnMissingBean(LockProvider.class)
        PolylockLockProvider polylockLockProvider(LockManager manager) {
            return new PolylockLockProvider(manager);
        }

        @Bean
        SmartInitializingSingleton polylockLockProviderNotice(ListableBeanFactory beans) {
            return () -> {
                Set<String> others = beans.getBeansOfType(LockProvider.class).entrySet().stream()
                        .filter(bean -> !(bean.getValue() instanceof PolylockLockProvider
                                || bean.getValue() instanceof MigratingLockProvider))
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toSet());
                if (!others.isEmpty()) {
                    LogFactory.getLog(PolylockLockProvider.class)
                            .warn(
                                    "The LockProvider beans " + others
                                            + " replace that of Polylock, so ShedLock's jobs use"
                                            + " Polylock only if they delegate to it: remove them, or use a MigratingLockProvider");
                }
            };
        }
    }
}
