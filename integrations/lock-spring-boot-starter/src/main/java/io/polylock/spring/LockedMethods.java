// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;

/** Finds the {@link Locked} methods of each bean. A method on which the annotation cannot work ends the start. */
final class LockedMethods extends StaticMethodMatcherPointcut {

    private final LockedMethodReader reader;
    private final Map<Class<?>, Map<Method, LockedMethod>> known = new ConcurrentHashMap<>();

    LockedMethods(LockedMethodReader reader) {
        this.reader = reader;
        // The filter looks at all methods. Spring stops to ask about single methods at the first match.
        setClassFilter(type -> !in(type).isEmpty());
    }

    @Override
    public boolean matches(Method method, Class<?> type) {
        return in(type).containsKey(declared(method, type));
    }

    LockedMethod of(MethodInvocation call) {
        Class<?> type = Optional.ofNullable(call.getThis())
                .<Class<?>>map(Object::getClass)
                .orElse(call.getMethod().getDeclaringClass());
        return Optional.ofNullable(in(type).get(declared(call.getMethod(), type)))
                .orElseThrow(() -> new IllegalStateException("no @Locked on " + call.getMethod()));
    }

    private Map<Method, LockedMethod> in(Class<?> type) {
        Map<Method, LockedMethod> found = known.get(type);
        if (found == null) {
            // Not computeIfAbsent: the reader may create the bean of the properties, and Spring then asks about its
            // class.
            found = MethodIntrospector.selectMethods(type, (Method method) -> Optional.ofNullable(
                            AnnotatedElementUtils.findMergedAnnotation(method, Locked.class))
                    .map(annotation -> reader.read(method, type, annotation))
                    .orElse(null));
            known.put(type, found);
        }
        return found;
    }

    /** Returns the method with the annotation for one that is called through an interface. */
    private static Method declared(Method method, Class<?> type) {
        return Proxy.isProxyClass(type) ? method : AopUtils.getMostSpecificMethod(method, type);
    }
}
