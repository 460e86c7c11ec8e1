// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import java.util.Map;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/**
 * Jedis brings commons-pool2, so Spring Boot limits Lettuce to 8 connections with an endless wait. This removes the limit of
 * a pool without settings. The pool stays, because the application may have commons-pool2 on purpose.
 */
public final class LettucePoolDefault implements BeanFactoryPostProcessor {

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        String pool = "spring.data.redis.lettuce.pool";
        ConfigurableEnvironment environment = beans.getBean("environment", ConfigurableEnvironment.class);
        if (!Binder.get(environment)
                .bind(pool, Bindable.mapOf(String.class, String.class))
                .isBound()) {
            environment
                    .getPropertySources()
                    .addLast(new MapPropertySource("polylock", Map.of(pool + ".max-active", -1)));
        }
    }
}
