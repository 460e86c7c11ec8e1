// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.spring.internal.support.InvalidSetupException;
import java.util.Map;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Stops the start if Spring Boot prefers a library that a module of Polylock brings to the one that the application may expect. It does
 * not change that choice, because the application may have had the library before.
 */
final class ChangedDefaults implements SmartInitializingSingleton {

    // Spring Boot has a bean with the name of each configuration that it has selected.
    private static final String HIKARI_OF_BOOT =
            "org.springframework.boot.jdbc.autoconfigure.DataSourceConfiguration$Hikari";
    private static final String JCACHE_OF_BOOT =
            "org.springframework.boot.cache.autoconfigure.JCacheCacheConfiguration";

    /** The types of Spring Boot's other pools, by the prefix of their settings. */
    private static final Map<String, String> POOLS = Map.of(
            "spring.datasource.tomcat", "org.apache.tomcat.jdbc.pool.DataSource",
            "spring.datasource.dbcp2", "org.apache.commons.dbcp2.BasicDataSource",
            "spring.datasource.oracleucp", "oracle.ucp.jdbc.PoolDataSourceImpl");

    private final ConfigurableListableBeanFactory beans;
    private final Environment environment;

    ChangedDefaults(ConfigurableListableBeanFactory beans, Environment environment) {
        this.beans = beans;
        this.environment = environment;
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (hasModule("io.polylock.jdbc.JdbcLockBackend")
                && beans.containsBeanDefinition(HIKARI_OF_BOOT)
                && !environment.containsProperty("spring.datasource.type")) {
            POOLS.forEach((prefix, type) -> {
                if (hasSettings(prefix)) {
                    throw new InvalidSetupException(
                            "Spring Boot uses HikariCP, which lock-jdbc brings, and ignores " + prefix + ".*",
                            "set spring.datasource.type=" + type + ", or remove these settings");
                }
            });
        }
        if (hasModule("io.polylock.redisson.RedissonLockBackend")
                && beans.containsBeanDefinition(JCACHE_OF_BOOT)
                && !environment.containsProperty("spring.cache.type")
                && !hasSettings("spring.cache.jcache")) {
            throw new InvalidSetupException(
                    "Spring Boot keeps the caches in JCache, because lock-redisson brings a provider of it",
                    "set spring.cache.type, for example to redis or caffeine, or to jcache if that is intended");
        }
    }

    private boolean hasModule(String backend) {
        return ClassUtils.isPresent(backend, beans.getBeanClassLoader());
    }

    private boolean hasSettings(String prefix) {
        return Binder.get(environment)
                .bind(prefix, Bindable.mapOf(String.class, String.class))
                .isBound();
    }
}
