// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.call;

import io.polylock.spring.internal.method.ResultKind;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.BaseStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ReflectionUtils;

/** Finds the parts of a result whose work runs after the method. Compares names, because an application may lack the classes. */
public final class LateWork {

    /** Their work runs when the receiver asks for it. */
    private static final Pattern LAZY = Pattern.compile(
            "java\\.(lang\\.Runnable|util\\.(Iterator|Spliterator|stream\\.BaseStream|function\\..*))|kotlin\\.(Function|sequences\\.Sequence)");

    /** Spring's responses, and the functions that write their bodies. */
    private static final Pattern RESPONSE = Pattern.compile(
            "org\\.springframework\\.web\\.(reactive|servlet)\\.(function\\.(?!client).*|result\\.view\\.DefaultRendering)");

    private static final Pattern WRAPPER =
            Pattern.compile("java\\.util\\.Collections\\$(Unmodifiable|Synchronized|Checked)");

    // The limits of the search, because it runs in every call.
    private static final int DEPTH = 4;
    private static final int ELEMENTS = 10;

    private enum Role {
        VALUE,
        COLLECTION,
        CONTAINER,
        WORK
    }

    /** Stands for a result whose search has failed, and which may therefore contain work. */
    private record Unreadable(String failure) {}

    private static final Map<Class<?>, Role> ROLES = new ConcurrentReferenceHashMap<>();

    private LateWork() {}

    /** Refuses a value with asynchronous work if the locks guard data, and warns of any other such part. */
    public static void report(LockedCall call, @Nullable Object value) {
        List<Object> parts = in(value);
        if (parts.isEmpty()) {
            return;
        }
        if (parts.getFirst() instanceof Unreadable unreadable) {
            // No refusal, because the call would then fail only when another thread happens to change the result.
            call.warnOfEarlyRelease(
                    "the search of its result for such work failed with " + unreadable.failure(),
                    "return a copy of a collection that other threads change");
            return;
        }
        String cause = "its result contains work that runs later ("
                + nameOf(parts.getFirst().getClass()) + ")";
        String remedy =
                "do the work before the result is built, or let that work call a @Locked method of another bean";
        if (parts.stream().allMatch(LateWork::isAsynchronous)) {
            call.reportEarlyRelease(cause, remedy);
        } else {
            // No refusal, because a stream or a function may only use values that the method has read.
            call.warnOfEarlyRelease(cause, remedy);
        }
    }

    private static boolean isAsynchronous(Object work) {
        return ResultKind.supertypes(work.getClass()).map(Class::getName).anyMatch(ResultKind.ASYNCHRONOUS::contains);
    }

    public static List<Object> in(@Nullable Object value) {
        try {
            return value == null || isPlainValue(value)
                    ? List.of()
                    : in(value, DEPTH).toList();
        } catch (RuntimeException e) {
            return List.of(new Unreadable(e.getClass().getSimpleName()));
        }
    }

    private static boolean isPlainValue(Object value) {
        return !(value instanceof Optional || value instanceof Object[])
                && ROLES.computeIfAbsent(value.getClass(), LateWork::roleOf) == Role.VALUE;
    }

    private static Stream<Object> in(Object value, int depth) {
        Role role = ROLES.computeIfAbsent(value.getClass(), LateWork::roleOf);
        if (role == Role.WORK && !isDone(value)) {
            return Stream.of(value);
        }
        return depth == 0
                ? Stream.empty()
                : partsOf(value, role).filter(Objects::nonNull).flatMap(part -> in(part, depth - 1));
    }

    /** A minimal stage does not answer {@code isDone} itself. */
    private static boolean isDone(Object work) {
        return work instanceof CompletableFuture<?> stage
                ? stage.toCompletableFuture().isDone()
                : work instanceof Future<?> future && future.isDone();
    }

    private static Stream<?> partsOf(Object value, Role role) {
        if (value instanceof Optional<?> optional) {
            return optional.stream();
        } else if (value instanceof CompletableFuture<?> done) {
            return Stream.ofNullable(
                    done.toCompletableFuture().exceptionally(failure -> null).join());
        } else if (value instanceof Object[] array) {
            return Stream.of(array).limit(ELEMENTS);
        } else if (role == Role.COLLECTION) {
            return (value instanceof Map<?, ?> map ? map.values() : (Collection<?>) value)
                    .stream().limit(ELEMENTS);
        }
        return role == Role.CONTAINER
                ? ResultKind.supertypes(value.getClass())
                        .flatMap(type -> Stream.of(type.getDeclaredFields()))
                        .filter(LateWork::isReadable)
                        .map(field -> read(field, value))
                : Stream.empty();
    }

    /** The model of a view is a wrapper, which the search would leave out. */
    private static @Nullable Object read(Field field, Object container) {
        Object part = ReflectionUtils.getField(field, container);
        return part instanceof Map<?, ?> model && field.getName().equals("model") ? new HashMap<>(model) : part;
    }

    private static boolean isReadable(Field field) {
        return !Modifier.isStatic(field.getModifiers()) && !field.getType().isPrimitive() && field.trySetAccessible();
    }

    private static Role roleOf(Class<?> type) {
        List<String> names = ResultKind.supertypes(type).map(Class::getName).toList();
        if (type.isEnum() || names.contains("reactor.core.Fuseable$ScalarCallable")) {
            return Role.VALUE; // Mono.just and Mono.empty have their result.
        } else if (names.stream().anyMatch(ResultKind.ASYNCHRONOUS::contains)) {
            return Role.WORK;
        } else if (RESPONSE.matcher(type.getName()).matches()
                || names.contains("org.springframework.http.HttpEntity")) {
            return Role.CONTAINER;
        }
        if ((Map.class.isAssignableFrom(type) || Collection.class.isAssignableFrom(type)) && isPlain(type)) {
            return Role.COLLECTION;
        }
        // A page of Spring Data is an Iterable and a Supplier.
        boolean isLazy =
                !Iterable.class.isAssignableFrom(type) && names.stream().anyMatch(LAZY.asMatchPredicate());
        boolean isFunction = !Comparator.class.isAssignableFrom(type)
                && (type.isHidden() || (type.isAnonymousClass() && type.getInterfaces().length > 0));
        return isLazy || isFunction ? Role.WORK : type.isRecord() ? Role.CONTAINER : Role.VALUE;
    }

    /** Leaves out the collections of libraries, and the wrappers of the JDK, because those of JPA would load their elements. */
    private static boolean isPlain(Class<?> collection) {
        return HashMap.class.isAssignableFrom(collection)
                || (collection.getName().startsWith("java.util.")
                        && !WRAPPER.matcher(collection.getName()).lookingAt());
    }

    /** The class itself may be a lambda, or differ between the calls of a method. */
    private static String nameOf(Class<?> type) {
        return ResultKind.supertypes(type)
                .filter(each -> ResultKind.ASYNCHRONOUS.contains(each.getName())
                        || LAZY.matcher(each.getName()).matches())
                .map(each -> each == BaseStream.class ? "Stream" : each.getSimpleName())
                .findFirst()
                .orElse("a function");
    }
}
