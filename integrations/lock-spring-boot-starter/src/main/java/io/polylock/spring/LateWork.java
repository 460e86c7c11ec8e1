// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.BaseStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ReflectionUtils;

/** Finds the parts of a result whose work runs after the method. Compares names, because an application may lack the classes. */
final class LateWork {

    /** Their work continues after the method. */
    static final Set<String> ASYNCHRONOUS = Set.of(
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

    /** Their work runs when the receiver asks for it. */
    private static final Pattern LAZY = Pattern.compile(
            "java\\.(lang\\.Runnable|util\\.(Iterator|Spliterator|stream\\.BaseStream|function\\..*))|kotlin\\.(Function|sequences\\.Sequence)");

    /** Spring's responses, and the functions that write their bodies. */
    private static final Pattern RESPONSE = Pattern.compile(
            "org\\.springframework\\.web\\.(reactive|servlet)\\.(function\\.(?!client).*|result\\.view\\.DefaultRendering)");

    // The limits of the search, because it runs in every call.
    private static final int DEPTH = 4;
    private static final int ELEMENTS = 10;

    private enum Role {
        VALUE,
        CONTAINER,
        WORK
    }

    private static final Map<Class<?>, Role> ROLES = new ConcurrentReferenceHashMap<>();

    private LateWork() {}

    /** @throws IllegalStateException if the value has such a part, and the application prefers a refusal */
    static void report(LockedCall call, @Nullable Object value) {
        List<Object> parts = in(value);
        if (parts.isEmpty()) {
            return;
        }
        try {
            call.reportEarlyRelease(
                    "its result contains work that runs later ("
                            + nameOf(parts.get(0).getClass()) + ")",
                    "do the work before the result is built, or let that work call a @Locked method of another bean");
        } catch (IllegalStateException refusal) {
            parts.stream().filter(BaseStream.class::isInstance).forEach(part -> ((BaseStream<?, ?>) part).close());
            throw refusal;
        }
    }

    static List<Object> in(@Nullable Object value) {
        try {
            return value == null ? List.of() : in(value, DEPTH).toList();
        } catch (ConcurrentModificationException e) {
            return List.of(); // The collection is shared with other threads, and so not a result of this call alone.
        }
    }

    private static Stream<Object> in(Object value, int depth) {
        Role role = ROLES.computeIfAbsent(value.getClass(), LateWork::roleOf);
        if (role == Role.WORK && !(value instanceof Future<?> future && future.isDone())) {
            return Stream.of(value);
        }
        return depth == 0
                ? Stream.empty()
                : partsOf(value, role).filter(Objects::nonNull).flatMap(part -> in(part, depth - 1));
    }

    /** Leaves out other collections, because those of JPA would load their elements. */
    private static Stream<?> partsOf(Object value, Role role) {
        String name = value.getClass().getName();
        if (value instanceof Optional<?> optional) {
            return optional.stream();
        } else if (value instanceof CompletableFuture<?> done) {
            return Stream.ofNullable(done.exceptionally(failure -> null).join());
        } else if (value instanceof Map<?, ?> map && (map instanceof HashMap || name.startsWith("java.util."))) {
            return map.values().stream().limit(ELEMENTS);
        } else if (value instanceof List<?> list
                && (name.startsWith("java.util.Array") || name.startsWith("java.util.Immutable"))) {
            return list.stream().limit(ELEMENTS);
        }
        return role == Role.CONTAINER
                ? supertypes(value.getClass())
                        .flatMap(type -> Stream.of(type.getDeclaredFields()))
                        .filter(LateWork::isReadable)
                        .map(field -> ReflectionUtils.getField(field, value))
                : Stream.empty();
    }

    private static boolean isReadable(Field field) {
        return !Modifier.isStatic(field.getModifiers()) && !field.getType().isPrimitive() && field.trySetAccessible();
    }

    private static Role roleOf(Class<?> type) {
        List<String> names = supertypes(type).map(Class::getName).toList();
        if (type.isEnum() || names.contains("reactor.core.Fuseable$ScalarCallable")) {
            return Role.VALUE; // Mono.just and Mono.empty have their result.
        } else if (names.stream().anyMatch(ASYNCHRONOUS::contains)) {
            return Role.WORK;
        } else if (RESPONSE.matcher(type.getName()).matches()
                || names.contains("org.springframework.http.HttpEntity")) {
            return Role.CONTAINER;
        }
        // A page of Spring Data is an Iterable and a Supplier.
        boolean isLazy =
                !Iterable.class.isAssignableFrom(type) && names.stream().anyMatch(LAZY.asMatchPredicate());
        boolean isFunction = type.isHidden() || (type.isAnonymousClass() && type.getInterfaces().length > 0);
        return isLazy || isFunction ? Role.WORK : type.isRecord() ? Role.CONTAINER : Role.VALUE;
    }

    /** The class itself may be a lambda, or differ between the calls of a method. */
    private static String nameOf(Class<?> type) {
        return supertypes(type)
                .filter(each -> ASYNCHRONOUS.contains(each.getName())
                        || LAZY.matcher(each.getName()).matches())
                .map(each -> each == BaseStream.class ? "Stream" : each.getSimpleName())
                .findFirst()
                .orElse("a function");
    }

    /** Includes the type itself. */
    static Stream<Class<?>> supertypes(Class<?> type) {
        Stream<Class<?>> direct =
                Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()));
        return Stream.concat(Stream.of(type), direct.flatMap(LateWork::supertypes));
    }
}
