// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.expression.Expression;
import org.springframework.expression.spel.standard.SpelExpressionParser;

/** The least that an application writes to lock by annotation: Spring AOP, a key in SpEL that is parsed once, and an {@code RLock}. */
final class RLockAspect implements LockRunner {

    @Retention(RetentionPolicy.RUNTIME)
    @interface WithLock {
        String key();
    }

    /** Not final, because Spring creates a subclass. */
    static class Orders {
        @WithLock(key = "#name")
        public void run(String name, Runnable work) {
            work.run();
        }
    }

    private final Map<Method, Expression> keys = new ConcurrentHashMap<>();
    private final ParameterNameDiscoverer parameterNames = new DefaultParameterNameDiscoverer();
    private final RedissonClient client;
    private final Orders orders;

    private RLockAspect(RedissonClient client) {
        this.client = client;
        ProxyFactory proxy = new ProxyFactory(new Orders());
        proxy.addAdvice((MethodInterceptor) this::around);
        this.orders = (Orders) proxy.getProxy();
    }

    static LockRunner open(String url) {
        return new RLockAspect(RedissonLockClient.client(url));
    }

    private @Nullable Object around(MethodInvocation call) throws Throwable {
        Expression key = keys.computeIfAbsent(
                call.getMethod(),
                method -> new SpelExpressionParser()
                        .parseExpression(method.getAnnotation(WithLock.class).key()));
        var arguments = new MethodBasedEvaluationContext(orders, call.getMethod(), call.getArguments(), parameterNames);
        RLock lock = client.getLock("bench/" + key.getValue(arguments));
        lock.lock();
        try {
            return call.proceed();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void run(String name, Runnable work) {
        orders.run(name, work);
    }

    @Override
    public void close() {
        RedissonLockClient.shutDown(client);
    }
}
