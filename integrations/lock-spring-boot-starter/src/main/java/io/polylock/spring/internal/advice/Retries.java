// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.advice;

import io.polylock.spring.Locked;
import io.polylock.spring.internal.method.LockedDeclaration;
import io.polylock.spring.internal.method.LockedMethods;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.stream.Stream;
import org.aopalliance.aop.Advice;
import org.springframework.aop.Advisor;
import org.springframework.aop.PointcutAdvisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.aspectj.AbstractAspectJAdvice;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;

/** Finds the advice that repeats a {@link Locked} method. Compares names, because the libraries have no common type. */
public final class Retries {

    private Retries() {}

    /** Returns true if each attempt of the call acquires the locks anew. */
    static boolean areOutsideOfLock(ProxyMethodInvocation call) {
        return call.getProxy() instanceof Advised proxy
                && Stream.of(proxy.getAdvisors())
                        .takeWhile(Retries::isNotLock)
                        .anyMatch(advisor -> repeats(advisor, call.getMethod(), LockedMethods.targetTypeOf(call)));
    }

    /** Returns true if all attempts of a call run under one lock. */
    public static boolean areInsideOfLock(Advised proxy, LockedDeclaration declaration) {
        return Stream.of(proxy.getAdvisors())
                .dropWhile(Retries::isNotLock)
                .anyMatch(advisor -> repeats(advisor, declaration.method(), declaration.beanType()));
    }

    private static boolean isNotLock(Advisor advisor) {
        return !(advisor.getAdvice() instanceof LockedInterceptor);
    }

    private static boolean repeats(Advisor advisor, Method method, Class<?> type) {
        return classOf(advisor.getAdvice()).getSimpleName().contains("Retry")
                && advisor instanceof PointcutAdvisor selective
                && selective.getPointcut().getClassFilter().matches(type)
                && selective.getPointcut().getMethodMatcher().matches(method, type)
                && Stream.of(AopUtils.getMostSpecificMethod(method, type), type).anyMatch(Retries::isAnnotated);
    }

    /** The pointcut of Spring Retry matches all methods of a class in which one has the annotation. */
    private static boolean isAnnotated(AnnotatedElement element) {
        return MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY).stream()
                .anyMatch(annotation -> annotation.getType().getSimpleName().contains("Retry"));
    }

    private static Class<?> classOf(Advice advice) {
        return advice instanceof AbstractAspectJAdvice aspect
                ? aspect.getAspectJAdviceMethod().getDeclaringClass()
                : advice.getClass();
    }
}
