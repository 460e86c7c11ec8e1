// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.advice;

import io.polylock.spring.Locked;
import io.polylock.spring.internal.method.LockedDeclaration;
import java.lang.reflect.Proxy;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;

/**
 * Gives beans with {@link Locked} methods a proxy of their class, so that they can be injected by it. That is the default of
 * Spring Boot, which a test slice lacks. Other beans keep the proxies that they have without the starter.
 */
public final class SliceProxies implements SmartInstantiationAwareBeanPostProcessor {

    private final ConfigurableListableBeanFactory beans;

    public SliceProxies(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** The proxy creator decides in each of these three calls. */
    @Override
    public Class<?> determineBeanType(Class<?> type, String name) {
        if (beans.containsBeanDefinition(name)
                && !Proxy.isProxyClass(type)
                && !LockedDeclaration.in(type).isEmpty()) {
            beans.getBeanDefinition(name).setAttribute(AutoProxyUtils.PRESERVE_TARGET_CLASS_ATTRIBUTE, true);
        }
        return type;
    }

    @Override
    public Object getEarlyBeanReference(Object bean, String name) {
        return postProcessAfterInitialization(bean, name);
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        var _ = determineBeanType(bean.getClass(), name);
        return bean;
    }
}
