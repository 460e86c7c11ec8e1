// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import io.polylock.spring.internal.support.PrivateMembers;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;

/**
 * Ends the event loops of Spring Boot's MongoDB clients, which keep the JVM alive. Spring Boot creates them for each client, but
 * ends only those of the last, and the driver of lock-mongodb gives a reactive application a second client.
 */
public final class MongoEventLoops implements BeanPostProcessor, AopInfrastructureBean {

    private static final Set<String> CLIENTS = Set.of("mongo", "reactiveStreamsMongoClient");
    private static final String CUSTOMIZER = "nettyDriverCustomizer";
    private static final String FIELD = "eventLoopGroup";

    private final DefaultSingletonBeanRegistry beans;

    public MongoEventLoops(DefaultSingletonBeanRegistry beans) {
        this.beans = beans;
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        Object customizer = CLIENTS.contains(name) ? beans.getSingleton(CUSTOMIZER) : null;
        if (customizer != null) {
            if (PrivateMembers.read(
                                    customizer,
                                    FIELD,
                                    "the threads of MongoDB's client may keep the JVM alive: end it with System.exit")
                            .orElse(null)
                    instanceof ExecutorService loops) {
                // Both are destroyed after the client, and so after the manager.
                beans.registerDisposableBean(name + "#" + FIELD, loops::shutdown);
                beans.registerDependentBean(CUSTOMIZER, name);
            }
        }
        return bean;
    }
}
