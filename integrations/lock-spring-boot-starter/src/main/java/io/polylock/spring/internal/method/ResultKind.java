// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.spring.Locked;
import io.polylock.spring.internal.support.InvalidSetupException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/** How the result of a {@link Locked} method tells that its work has ended. Compares names, because an application may lack the classes. */
public enum ResultKind {
    /** The work ends when the method returns. */
    VALUE,
    FUTURE,
    /** Also a Kotlin suspend function, which Spring presents to interceptors as a Mono. */
    MONO,
    FLUX;

    public static final boolean HAS_WEBFLUX = ClassUtils.isPresent(
            "org.springframework.web.reactive.function.server.ServerResponse", ResultKind.class.getClassLoader());

    /** The types whose work continues after the method. */
    public static final Set<String> ASYNCHRONOUS = Set.of(
            "io.reactivex.rxjava3.core.Completable",
            "io.reactivex.rxjava3.core.Maybe",
            "io.reactivex.rxjava3.core.Observable",
            "io.reactivex.rxjava3.core.Single",
            "io.smallrye.mutiny.Uni",
            "java.util.concurrent.Callable",
            "java.util.concurrent.CompletionStage",
            "java.util.concurrent.Flow$Publisher",
            "java.util.concurrent.Future",
            "kotlinx.coroutines.Job",
            "kotlinx.coroutines.flow.Flow",
            "org.reactivestreams.Publisher",
            "org.springframework.web.context.request.async.DeferredResult",
            "org.springframework.web.context.request.async.WebAsyncTask",
            "org.springframework.web.servlet.mvc.method.annotation.ResponseBodyEmitter",
            "org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody");

    /**
     * Reads the declared result of a method.
     *
     * @param beanType the class that has or inherits the method, and may give its type variables a value
     * @throws InvalidSetupException if the lock could not be kept until the work has ended
     */
    static ResultKind of(Method method, Class<?> beanType, String description) {
        if (KotlinDetector.isSuspendingFunction(method)) {
            if (!ClassUtils.isPresent("kotlinx.coroutines.reactor.MonoKt", beanType.getClassLoader())) {
                throw new InvalidSetupException(
                        "Spring cannot intercept the suspend function " + description + " for @Locked",
                        "add org.jetbrains.kotlinx:kotlinx-coroutines-reactor and org.jetbrains.kotlin:kotlin-reflect");
            }
            requireComplete(
                    ResolvableType.forMethodParameter(method, method.getParameterCount() - 1, beanType)
                            .getGeneric(),
                    description);
            return MONO;
        }
        ResolvableType type = ResolvableType.forMethodReturnType(method, beanType);
        ResultKind kind = switch (type.toClass().getName()) {
            case "java.util.concurrent.CompletableFuture", "java.util.concurrent.CompletionStage" -> FUTURE;
            case "reactor.core.publisher.Mono" -> MONO;
            case "reactor.core.publisher.Flux", "org.reactivestreams.Publisher" -> FLUX;
            default -> VALUE;
        };
        ResolvableType value = kind == VALUE ? type : type.getGeneric();
        boolean bodyRunsUnderLock = kind == MONO
                && value.toClass().getName().equals("org.springframework.http.ResponseEntity")
                && value.getGeneric().toClass() == type.toClass()
                && HAS_WEBFLUX;
        requireComplete(bodyRunsUnderLock ? value.getGeneric(0, 0) : value, description);
        return kind;
    }

    private static void requireComplete(ResolvableType value, String description) {
        Class<?> type = value.toClass();
        List<String> names = supertypes(type).map(Class::getName).toList();
        if (names.contains("org.springframework.http.HttpEntity")) {
            requireComplete(value.getGeneric(), description);
        } else if (names.stream().anyMatch(ASYNCHRONOUS::contains)) {
            throw new InvalidSetupException(
                    "@Locked would release the lock of " + description + " before the work of its "
                            + type.getSimpleName() + " has ended",
                    "return a CompletableFuture, Mono or Flux of the finished result, or let the asynchronous work call a"
                            + " @Locked method of another bean");
        }
    }

    /** Includes the type itself. */
    public static Stream<Class<?>> supertypes(Class<?> type) {
        Stream<Class<?>> direct =
                Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
        return Stream.concat(Stream.of(type), direct.flatMap(ResultKind::supertypes));
    }
}
