// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.LockManager;
import io.polylock.spring.Locked;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.core.MethodClassKey;

/** Finds the {@link Locked} methods of each bean. A method on which the annotation cannot work ends the start. */
public final class LockedMethods extends StaticMethodMatcherPointcut {

    private static final AtomicBoolean FOUND_ANY = new AtomicBoolean();

    private final LockedMethodReader reader;
    private final Map<Class<?>, Map<Method, LockedDeclaration>> declarations = new ConcurrentHashMap<>();
    private final Map<LockedDeclaration, LockedMethod> checked = new ConcurrentHashMap<>();
    private final Map<MethodClassKey, LockedMethod> byCalledMethod = new ConcurrentHashMap<>();

    /** Empty during the start, because the manager may depend on beans with such methods. */
    private volatile Optional<LockManager> manager = Optional.empty();

    public LockedMethods(LockedMethodReader reader) {
        this.reader = reader;
        // The filter looks at all methods. Spring stops to ask about single methods at the first match.
        setClassFilter(type -> {
            // AOT processing needs only the proxies, and lacks the properties of the deployment.
            if (!Boolean.getBoolean(AbstractAotProcessor.AOT_PROCESSING)) {
                for (LockedDeclaration declaration : in(type).values()) {
                    LockedMethod method = read(declaration);
                    manager.ifPresent(method::requireModesOf);
                }
            }
            return !in(type).isEmpty();
        });
    }

    /** Returns true once a bean of any context has such a method. For code that Spring does not create. */
    public static boolean exist() {
        return FOUND_ANY.get();
    }

    /** Lets {@link #exist} return true, for work that is locked without an annotation. */
    public static void expectLockedWork() {
        FOUND_ANY.set(true);
    }

    /** Returns the methods of the beans that exist. */
    public Collection<LockedMethod> all() {
        return checked.values();
    }

    /** Checks that the store can lock all methods: now for the beans that exist, and for later ones when they are created. */
    public void checkAgainst(LockManager opened) {
        manager = Optional.of(opened);
        checked.values().forEach(method -> method.requireModesOf(opened));
    }

    @Override
    public boolean matches(Method method, Class<?> type) {
        return in(type).containsKey(AopUtils.getMostSpecificMethod(method, type));
    }

    public static Class<?> targetTypeOf(MethodInvocation invocation) {
        Object target = invocation.getThis();
        return target == null ? invocation.getMethod().getDeclaringClass() : target.getClass();
    }

    public LockedMethod of(MethodInvocation call) {
        Class<?> type = targetTypeOf(call);
        MethodClassKey key = new MethodClassKey(call.getMethod(), type);
        LockedMethod method = byCalledMethod.get(key);
        if (method == null) {
            method = Optional.ofNullable(in(type).get(AopUtils.getMostSpecificMethod(call.getMethod(), type)))
                    .map(this::read)
                    .orElseThrow(() -> new IllegalStateException("no @Locked on " + call.getMethod()));
            byCalledMethod.put(key, method);
        }
        return method;
    }

    public Map<Method, LockedDeclaration> in(Class<?> type) {
        return declarations.computeIfAbsent(type, LockedDeclaration::in);
    }

    private LockedMethod read(LockedDeclaration declaration) {
        LockedMethod method = checked.get(declaration);
        if (method == null) {
            // Not computeIfAbsent: the reader may create the bean of the properties, which Spring passes to the filter.
            method = reader.read(declaration);
            checked.put(declaration, method);
            FOUND_ANY.set(true);
        }
        return method;
    }
}
