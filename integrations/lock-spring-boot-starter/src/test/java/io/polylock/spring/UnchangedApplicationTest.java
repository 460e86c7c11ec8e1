// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.spring.internal.support.InvalidSetupException;
import java.util.List;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.support.NoOpCacheManager;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.web.server.WebExceptionHandler;
import org.springframework.web.servlet.HandlerExceptionResolver;
import reactor.core.publisher.Mono;

/** What an application keeps when it adds the starter. SameBeansIT in lock-system-tests compares whole applications. */
class UnchangedApplicationTest {

    private static final AutoConfigurations STARTER =
            AutoConfigurations.of(PolylockAutoConfiguration.class, HttpStatusAutoConfiguration.class);
    private static final String STORE = "polylock.url=memory:UnchangedApplicationTest";

    static final class Prices implements Supplier<String> {
        @Override
        @Cacheable("prices")
        public String get() {
            return "42";
        }
    }

    static class Job implements Supplier<String> {
        @Override
        @Locked("job")
        public String get() {
            return CurrentLease.get().lockName();
        }
    }

    static class Jobs implements FactoryBean<Job> {
        @Override
        public Job getObject() {
            return new Job();
        }

        @Override
        public Class<?> getObjectType() {
            return Job.class;
        }
    }

    @EnableCaching
    @Configuration(proxyBeanMethods = false)
    static class Caching {}

    @ParameterizedTest
    @ValueSource(classes = {Job.class, Jobs.class})
    void aSliceProxiesOnlyLockedBeansByTheirClass(Class<?> locked) {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(TestSliceAutoConfiguration.class))
                .withUserConfiguration(Caching.class)
                .withBean(CacheManager.class, NoOpCacheManager::new)
                .withBean("prices", Prices.class)
                .withBean(locked)
                .run(context -> {
                    assertThat(AopUtils.isJdkDynamicProxy(context.getBean("prices")))
                            .isTrue();
                    assertThat(context.getBean(Job.class).get()).isEqualTo("job");
                });
    }

    @Test
    void aSingleBeanOfSpringsTypesCanStillBeInjected() {
        TransactionExecutionListener listener = new TransactionExecutionListener() {};
        Advisor advisor = new DefaultPointcutAdvisor();
        HandlerExceptionResolver resolver = (request, response, handler, failure) -> null;
        WebExceptionHandler handler = (exchange, failure) -> Mono.error(failure);

        new WebApplicationContextRunner()
                .withConfiguration(STARTER)
                .withPropertyValues(STORE)
                .withBean(TransactionExecutionListener.class, () -> listener)
                .withBean(Advisor.class, () -> advisor)
                .withBean(HandlerExceptionResolver.class, () -> resolver)
                .run(context -> {
                    assertThat(context.getBean(TransactionExecutionListener.class))
                            .isSameAs(listener);
                    assertThat(context.getBean(Advisor.class)).isSameAs(advisor);
                    assertThat(context.getBean(HandlerExceptionResolver.class)).isSameAs(resolver);
                });
        new ReactiveWebApplicationContextRunner()
                .withConfiguration(STARTER)
                .withPropertyValues(STORE)
                .withBean(WebExceptionHandler.class, () -> handler)
                .run(context ->
                        assertThat(context.getBean(WebExceptionHandler.class)).isSameAs(handler));
    }

    @Test
    void refusesToStartIfHikariReplacesAConfiguredPool() {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(STARTER)
                .withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
                .withPropertyValues(STORE);
        ApplicationContextRunner configured = runner.withPropertyValues("spring.datasource.tomcat.max-active=50");

        List.of(
                        runner,
                        configured.withPropertyValues("spring.datasource.type=com.zaxxer.hikari.HikariDataSource"),
                        configured.withBean(DataSource.class, HikariDataSource::new))
                .forEach(application ->
                        application.run(context -> assertThat(context).hasSingleBean(HikariDataSource.class)));

        configured.run(context -> assertThat(context)
                .getFailure()
                .isInstanceOf(InvalidSetupException.class)
                .hasMessageContaining("set spring.datasource.type=org.apache.tomcat.jdbc.pool.DataSource"));
    }

    /** The tests lack the cache module of Spring Boot, so a bean has the name of its configuration. */
    @Test
    void refusesToStartIfRedissonBecomesTheCacheProvider() {
        ApplicationContextRunner runner =
                new ApplicationContextRunner().withConfiguration(STARTER).withPropertyValues(STORE);
        ApplicationContextRunner onJCache =
                runner.withBean("org.springframework.boot.cache.autoconfigure.JCacheCacheConfiguration", Object.class);

        List.of(
                        runner,
                        onJCache.withPropertyValues("spring.cache.type=jcache"),
                        onJCache.withPropertyValues("spring.cache.jcache.config=classpath:caches.yaml"),
                        onJCache.withClassLoader(new FilteredClassLoader("io.polylock.redisson")))
                .forEach(application ->
                        application.run(context -> assertThat(context).hasNotFailed()));

        onJCache.run(context -> assertThat(context)
                .getFailure()
                .isInstanceOf(InvalidSetupException.class)
                .hasMessageContaining("set spring.cache.type"));
    }
}
