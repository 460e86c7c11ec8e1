// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.LockMode;
import io.polylock.spring.Locked;
import io.polylock.spring.internal.support.InvalidSetupException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.BridgeMethodResolver;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotationPredicates;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** A method of a bean, and the {@link Locked} annotations that it has, inherits, or gets from composed annotations. */
public record LockedDeclaration(Class<?> beanType, Method method, List<MergedAnnotation<Locked>> annotations) {

    /** Finds the {@link Locked} methods of a class and its supertypes, by {@link AopUtils#getMostSpecificMethod}. */
    public static Map<Method, LockedDeclaration> in(Class<?> beanType) {
        MergedAnnotation<Locked> onClass = annotationsOf(beanType).get(Locked.class);
        if (onClass.isPresent()) {
            throw new InvalidSetupException(
                    "@Locked has no effect on " + onClass.getSource(),
                    "move @" + onClass.getRoot().getType().getSimpleName() + " to the methods that need the lock");
        }
        List<Class<?>> types = new ArrayList<>(ClassUtils.getAllInterfacesForClassAsSet(beanType));
        if (!Proxy.isProxyClass(beanType)) {
            types.addFirst(ClassUtils.getUserClass(beanType));
        }
        Map<Method, LockedDeclaration> found = new HashMap<>();
        for (Class<?> type : types) {
            ReflectionUtils.doWithMethods(
                    type,
                    method -> found.computeIfAbsent(
                            AopUtils.getMostSpecificMethod(method, beanType),
                            specific -> of(beanType, method, specific)),
                    // Kotlin copies annotations to synthetic static methods.
                    method -> !(method.isSynthetic() && Modifier.isStatic(method.getModifiers()))
                            && annotationsOf(method).isPresent(Locked.class));
        }
        return found;
    }

    private static LockedDeclaration of(Class<?> beanType, Method annotated, Method specific) {
        // The methods of a JDK proxy, such as a repository, have neither generic types nor parameter names.
        Method method = Proxy.isProxyClass(beanType) ? BridgeMethodResolver.findBridgedMethod(annotated) : specific;
        List<MergedAnnotation<Locked>> own = nearest(method);
        return new LockedDeclaration(beanType, method, own.isEmpty() ? nearest(annotated) : own);
    }

    /** The annotations of a method replace those of the methods that it overrides. */
    private static List<MergedAnnotation<Locked>> nearest(Method method) {
        return annotationsOf(method).stream(Locked.class)
                .filter(MergedAnnotationPredicates.firstRunOf(MergedAnnotation::getSource))
                .toList();
    }

    private static MergedAnnotations annotationsOf(AnnotatedElement element) {
        return MergedAnnotations.from(element, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY);
    }

    /** Returns the method on which the annotations are written. */
    Method annotatedMethod() {
        return annotations.getFirst().getSource() instanceof Method source ? source : method;
    }

    /** Returns the class of the bean without generated classes, whose names differ between processes. */
    Class<?> targetClass() {
        return Proxy.isProxyClass(beanType) || beanType.isHidden()
                ? annotatedMethod().getDeclaringClass()
                : ClassUtils.getUserClass(beanType);
    }

    /** Returns true if the caller has each lock of this method: the same name and key expression, in a mode that suffices. */
    public boolean isCoveredBy(LockedDeclaration caller) {
        return annotations.stream()
                .map(MergedAnnotation::synthesize)
                .allMatch(needed -> caller.annotations.stream()
                        .map(MergedAnnotation::synthesize)
                        .anyMatch(held -> held.value().equals(needed.value())
                                && held.key().equals(needed.key())
                                && (held.mode() == LockMode.WRITE || needed.mode() == LockMode.READ)));
    }

    public InvalidSetupException noEffect(String reason, String remedy) {
        return new InvalidSetupException("@Locked has no effect on " + this + ", because " + reason, remedy);
    }

    @Override
    public String toString() {
        return method.getDeclaringClass().getSimpleName() + "." + method.getName();
    }
}
