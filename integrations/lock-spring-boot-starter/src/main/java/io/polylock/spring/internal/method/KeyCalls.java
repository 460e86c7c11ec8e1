// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.engine.internal.integration.UnstableKeys;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.BaseStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.expression.AccessException;
import org.springframework.expression.ConstructorExecutor;
import org.springframework.expression.ConstructorResolver;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.MethodExecutor;
import org.springframework.expression.MethodResolver;
import org.springframework.expression.PropertyAccessor;
import org.springframework.expression.TypedValue;
import org.springframework.expression.spel.support.ReflectiveConstructorResolver;
import org.springframework.expression.spel.support.ReflectiveMethodExecutor;
import org.springframework.expression.spel.support.ReflectiveMethodResolver;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/**
 * Watches the methods that one evaluation of a key calls, and throws {@link RefusedKey} if one makes unstable text or an unstable
 * hash. What the application's own methods do with their arguments is unknown.
 */
final class KeyCalls implements MethodResolver, ConstructorResolver {

    /** The methods of the JDK that put their arguments into a text as a concatenation does. */
    static final Set<String> TEMPLATES = Set.of("concat", "format", "formatted", "append");

    static final Set<String> HASHES = Set.of("hashCode", "hash", "deepHashCode", "nullSafeHash", "nullSafeHashCode");

    /** The methods of lists, streams and iterators whose result depends on the order. */
    private static final Set<String> BY_POSITION = Set.of(
            "get", "getFirst", "getLast", "next", "findFirst", "findAny", "limit", "skip", "subList", "hashCode");

    private static final MethodResolver METHODS = new ReflectiveMethodResolver();
    private static final ConstructorResolver CONSTRUCTORS = new ReflectiveConstructorResolver();

    private final KeyText text;

    /** The lists, arrays, streams and iterators that have their order from a set or a map. */
    private final Set<Object> copies = Collections.newSetFromMap(new IdentityHashMap<>(1));

    private KeyCalls(KeyText text) {
        this.text = text;
    }

    static void watch(StandardEvaluationContext context, KeyText text, PropertyAccessor properties) {
        KeyCalls calls = new KeyCalls(text);
        context.setMethodResolvers(List.of(calls));
        context.setConstructorResolvers(List.of(calls));
        context.setPropertyAccessors(List.of(calls.new BareCalls(), properties));
    }

    /** Selects overloads and converts arguments as SpEL does by default. */
    private static EvaluationContext plain() {
        return new StandardEvaluationContext();
    }

    /** Returns true for the classes of the JDK and of Spring's utilities, whose methods are known by their names. */
    private static boolean isKnown(Class<?> type) {
        return type.getName().startsWith("java.") || type.getPackageName().equals("org.springframework.util");
    }

    @Override
    public @Nullable MethodExecutor resolve(
            EvaluationContext context, Object target, String name, List<TypeDescriptor> types) throws AccessException {
        if (!(METHODS.resolve(plain(), target, name, types) instanceof ReflectiveMethodExecutor executor)) {
            return null;
        }
        return (current, receiver, arguments) -> of(current).call(executor, receiver, arguments);
    }

    @Override
    public @Nullable ConstructorExecutor resolve(EvaluationContext context, String type, List<TypeDescriptor> types)
            throws AccessException {
        ConstructorExecutor executor = CONSTRUCTORS.resolve(plain(), type, types);
        return executor == null ? null : (current, arguments) -> of(current).construct(executor, type, arguments);
    }

    /** SpEL keeps an executor for later evaluations, which have their own context. */
    private static KeyCalls of(EvaluationContext context) {
        return (KeyCalls) context.getMethodResolvers().getFirst();
    }

    private TypedValue call(ReflectiveMethodExecutor executor, Object target, @Nullable Object[] arguments)
            throws AccessException {
        // The executor converts the arguments in place.
        TypedValue result = executor.execute(plain(), target, arguments.clone());
        check(executor.getMethod(), target, Arrays.asList(arguments), result.getValue());
        return result;
    }

    private TypedValue construct(ConstructorExecutor executor, String type, @Nullable Object[] arguments)
            throws AccessException {
        TypedValue result = executor.execute(plain(), arguments.clone());
        if (type.startsWith("java.") && Arrays.stream(arguments).anyMatch(this::isUnordered)) {
            rememberCopy(result.getValue());
        }
        return result;
    }

    private void check(Method method, Object target, List<?> arguments, @Nullable Object result) {
        String name = method.getName();
        List<?> values = arguments.stream().filter(Objects::nonNull).toList();
        if (name.equals("toString") && arguments.isEmpty()) {
            requireStableText(target, String.valueOf(result));
        } else if (name.equals("hashCode") && arguments.isEmpty()) {
            requireStableHash(target);
        } else if (isKnown(method.getDeclaringClass()) || name.equals("join")) {
            checkKnown(method, target, values, result);
        }
        // SpEL writes a collection as text for a parameter that is a string.
        Class<?>[] parameters = method.getParameterTypes();
        for (int i = 0; i < Math.min(parameters.length, arguments.size()); i++) {
            Object argument = arguments.get(i);
            if (parameters[i] == String.class && argument != null) {
                KeyText.requireSingle(argument);
            }
        }
    }

    private void checkKnown(Method method, Object target, List<?> arguments, @Nullable Object result) {
        String name = method.getName();
        if (HASHES.contains(name)) {
            arguments.stream()
                    .flatMap(each -> hashedParts(method, arguments, each))
                    .forEach(this::requireStableHash);
        } else if (CharSequence.class.isAssignableFrom(method.getReturnType())) {
            for (Object argument : arguments) {
                if (TEMPLATES.contains(name)) {
                    KeyText.requireSingle(argument);
                }
                requireOrdered(argument);
                // The list has a text, so an argument such as an array counts only if the result shows its identity.
                text.requireStable(List.of(argument), String.valueOf(result));
            }
        } else if (copies.contains(target) && (BY_POSITION.contains(name) || result instanceof CharSequence)) {
            throw new RefusedKey(UnstableKeys.UNORDERED);
        } else if (!name.equals("sorted")
                && !name.startsWith("get")
                && (isUnordered(target) || arguments.stream().anyMatch(this::isUnordered))) {
            rememberCopy(result);
        }
    }

    /** Returns the argument, or the elements of an array that the method unpacks. */
    private static Stream<?> hashedParts(Method method, List<?> arguments, Object argument) {
        if (ObjectUtils.isArray(argument)) {
            Stream<Object> elements =
                    Stream.of(ObjectUtils.toObjectArray(argument)).filter(Objects::nonNull);
            if (method.getName().startsWith("deep") || method.getName().startsWith("nullSafe")) {
                return elements.flatMap(element -> hashedParts(method, arguments, element));
            }
            Class<?> parameter = method.getParameterTypes()[0];
            if (arguments.size() == 1 && parameter.isArray() && parameter.isInstance(argument)) {
                return elements;
            }
        }
        return Stream.of(argument);
    }

    private void rememberCopy(@Nullable Object result) {
        if (!(result instanceof Set)
                && (result instanceof Collection
                        || result instanceof BaseStream
                        || result instanceof Iterator
                        || result instanceof Object[])) {
            copies.add(result);
        }
    }

    private boolean isUnordered(@Nullable Object value) {
        return copies.contains(value) || UnstableKeys.isUnordered(value);
    }

    private void requireOrdered(Object value) {
        if (isUnordered(value)) {
            throw new RefusedKey(UnstableKeys.UNORDERED);
        }
    }

    private void requireStableText(Object value, String itsText) {
        requireOrdered(value);
        text.requireStable(value, itsText);
    }

    private void requireStableHash(Object value) {
        // The hash of a set is a sum, which has no order, unlike that of its copy in a list.
        if (copies.contains(value)) {
            throw new RefusedKey(UnstableKeys.UNORDERED);
        }
        RefusedKey.ifPresent(UnstableKeys.inHash(value));
    }

    /**
     * SpEL calls a method without parameters also if the key has no parentheses after its name. This accessor reads nothing, and
     * leaves each property to the next one.
     */
    private final class BareCalls implements PropertyAccessor {

        @Override
        public Class<?> @Nullable [] getSpecificTargetClasses() {
            return null;
        }

        @Override
        public boolean canRead(EvaluationContext context, @Nullable Object target, String name) {
            if (target != null && name.equals("toString")) {
                requireStableText(target, target.toString());
            } else if (target != null
                    && name.equals("hashCode")
                    && !ClassUtils.hasMethod(target.getClass(), "getHashCode")) {
                requireStableHash(target);
            }
            return false;
        }

        @Override
        public TypedValue read(EvaluationContext context, @Nullable Object target, String name) throws AccessException {
            throw new AccessException(name + " is not readable");
        }

        @Override
        public boolean canWrite(EvaluationContext context, @Nullable Object target, String name) {
            return false;
        }

        @Override
        public void write(EvaluationContext context, @Nullable Object target, String name, @Nullable Object value)
                throws AccessException {
            throw new AccessException(name + " is not writable");
        }
    }
}
