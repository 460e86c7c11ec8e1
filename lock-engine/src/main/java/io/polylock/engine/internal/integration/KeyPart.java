// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.integration;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A key, or an object that it reaches through fields and elements.
 *
 * @param field the last field on the way from the key; empty for the key and its elements
 */
record KeyPart(Object value, Optional<Field> field) {

    /** Bounds the search in a key that refers to much else, as an entity does. */
    private static final int MOST_PARTS = 256;

    /**
     * Returns the parts of a key, nearest first.
     *
     * @param mayIterate selects the collections of other libraries that may be read, because a lazy one would load its elements
     */
    static List<KeyPart> within(Object key, Predicate<KeyPart> mayIterate) {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        List<KeyPart> parts = new ArrayList<>(List.of(new KeyPart(key, Optional.empty())));
        for (int next = 0; next < parts.size(); next++) {
            KeyPart part = parts.get(next);
            if (seen.add(part.value)) {
                Stream<KeyPart> elements = part.isOfJdk() || mayIterate.test(part) ? part.elements() : Stream.empty();
                Stream.concat(elements, part.fields())
                        .limit(MOST_PARTS - parts.size())
                        .forEach(parts::add);
            }
        }
        return parts;
    }

    private Stream<KeyPart> elements() {
        return elementsOf(value).filter(Objects::nonNull).map(element -> new KeyPart(element, field));
    }

    private static Stream<?> elementsOf(Object container) {
        if (container instanceof Map.Entry<?, ?> entry) {
            return Stream.of(entry.getKey(), entry.getValue());
        }
        if (container instanceof Map<?, ?> map) {
            return map.entrySet().stream().flatMap(KeyPart::elementsOf);
        }
        if (container instanceof Collection<?> elements) {
            return elements.stream();
        }
        if (container instanceof Optional<?> optional) {
            return optional.stream();
        }
        return container instanceof Object[] array ? Arrays.stream(array) : Stream.empty();
    }

    /** The fields of a collection are its storage, whose order says nothing about its text. */
    private Stream<KeyPart> fields() {
        if (value instanceof Enum || value instanceof Collection || value instanceof Map) {
            return Stream.empty();
        }
        return Stream.<Class<?>>iterate(value.getClass(), type -> !isOfJdk(type), Class::getSuperclass)
                .flatMap(type -> Stream.of(type.getDeclaredFields()))
                .filter(each -> (each.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
                .filter(each -> !each.isSynthetic() && !each.getType().isPrimitive() && each.trySetAccessible())
                .flatMap(each -> Stream.ofNullable(read(each)).map(content -> new KeyPart(content, Optional.of(each))));
    }

    private @Nullable Object read(Field accessible) {
        try {
            return accessible.get(value);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    boolean isOfJdk() {
        return value.getClass().isArray() || isOfJdk(value.getClass());
    }

    private static boolean isOfJdk(Class<?> type) {
        return type.getName().startsWith("java.");
    }

    /** Such a class hashes the elements of its array, while a record hashes the array's identity. */
    boolean isArrayOfOrdinaryClass() {
        return value.getClass().isArray()
                && field.filter(each -> !each.getDeclaringClass().isRecord()).isPresent();
    }

    /** Returns true if the part is in no field, or the text names that field as the methods of records, Lombok and Kotlin do. */
    boolean isAnnouncedIn(String text) {
        return field.map(each -> {
                    String owner = each.getDeclaringClass().getSimpleName();
                    return text.contains(each.getName() + "=")
                            && (text.contains(owner + "[") || text.contains(owner + "("));
                })
                .orElse(true);
    }

    /** Returns true if the text contains this set or map, unless a written {@code toString} method may have sorted it. */
    boolean showsItsOrderIn(String text) {
        Collection<?> elements = value instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) value;
        try {
            return elements.size() < text.length()
                    && (isAnnouncedIn(text) || !isAscending(new ArrayList<>(elements)))
                    && text.contains(value.toString());
        } catch (RuntimeException | StackOverflowError hasNoText) {
            // The key has a text, so it does not print these elements, which may be entities that refer to each other.
            return false;
        }
    }

    @SuppressWarnings("unchecked")
    private static boolean isAscending(List<Object> elements) {
        Comparator<Object> order = elements.stream().allMatch(Comparable.class::isInstance)
                        && elements.stream().map(Object::getClass).distinct().count() == 1
                ? (first, second) -> ((Comparable<Object>) first).compareTo(second)
                : Comparator.comparing(String::valueOf);
        return elements.stream().sorted(order).toList().equals(elements);
    }
}
