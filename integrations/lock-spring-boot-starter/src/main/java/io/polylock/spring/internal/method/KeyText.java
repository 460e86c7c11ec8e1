// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.spring.internal.support.OneTimeWarnings;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.core.io.ResourceLoader;
import org.springframework.expression.EvaluationContext;
import org.springframework.expression.MethodExecutor;
import org.springframework.expression.MethodResolver;
import org.springframework.util.ClassUtils;

/**
 * Turns the values of a key into text, and refuses those that identify nothing or differ between processes. SpEL passes
 * it the calls of methods, which may include {@code hashCode()}.
 *
 * @param key describes the expression in messages
 * @param classes tells a class name from other text before an at sign, as in a mail address
 */
record KeyText(String key, ResourceLoader classes, OneTimeWarnings warnings) implements MethodResolver {

    /** What {@link Object#toString()} returns for an array, a generated class, or the class in the group. */
    private static final Pattern IDENTITY = Pattern.compile(
            "(?:\\[[BCDFIJSZ]|\\[L[\\w$.]+;|\\$\\$(?:Lambda|\\w*CGLIB)[\\w$/]*|([\\w$.]+\\.[A-Z][\\w$]*))@[0-9a-f]{3}");

    /** The manager refuses longer text as a name, so it needs no search. */
    private static final int LONGEST_NAME = 2 * 255;

    private static final Set<String> HASH_METHODS = Set.of("hashCode", "deepHashCode", "hash", "identityHashCode");

    String of(@Nullable Object value) {
        String text = value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : String.valueOf(value);
        if (value == null || text.isBlank()) {
            throw new IllegalArgumentException(
                    key + " is null or blank, so unrelated calls would share a lock: pass a value");
        }
        if (!(value instanceof byte[]) && declarerOf("toString", value) == Object.class) {
            throw identityHash("a " + value.getClass().getSimpleName() + ", which has no toString method");
        }
        if (text.contains("@") && text.length() <= LONGEST_NAME) {
            Matcher match = IDENTITY.matcher(text);
            while (match.find()) {
                if (match.group(1) == null || endsWithClassName(match.group(1))) {
                    throw identityHash(match.group() + "...");
                }
            }
        }
        return text;
    }

    private boolean endsWithClassName(String text) {
        return IntStream.range(0, text.lastIndexOf('.'))
                .filter(start -> text.charAt(start) != '.')
                .mapToObj(start -> "classpath:" + text.substring(start).replace('.', '/') + ".class")
                .anyMatch(file -> classes.getResource(file).exists());
    }

    @Override
    public @Nullable MethodExecutor resolve(
            EvaluationContext context, Object target, String name, List<TypeDescriptor> arguments) {
        if (name.equals("hashCode")
                && arguments.isEmpty()
                && (target instanceof Enum || declarerOf(name, target) == Object.class)) {
            throw identityHash("hashCode() of a " + target.getClass().getSimpleName());
        }
        boolean hasStableHash = target instanceof String || target instanceof Number || target instanceof UUID;
        if (HASH_METHODS.contains(name) && !hasStableHash) {
            warnings.warn(
                    key + " calls " + name + "(), whose result differs between processes if it includes an enum or an"
                            + " object without a hashCode method: use the values themselves");
        }
        return null;
    }

    private static Class<?> declarerOf(String methodName, Object value) {
        return ClassUtils.getMethod(value.getClass(), methodName).getDeclaringClass();
    }

    private IllegalArgumentException identityHash(String source) {
        return new IllegalArgumentException(key + " contains an identity hash (" + source
                + "), so each object would have a lock of its own: use a property of it");
    }
}
