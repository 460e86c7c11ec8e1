// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import io.polylock.engine.internal.integration.UnstableKeys;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.expression.TypeConverter;
import org.springframework.expression.spel.support.StandardTypeConverter;

/**
 * Turns the values of a key into text, and throws {@link RefusedKey} for those that identify nothing, are several, or differ
 * between processes. As the converter of SpEL, it gets the operands of each concatenation.
 */
record KeyText(ClassLoader classes) implements TypeConverter {

    private static final TypeConverter STANDARD = new StandardTypeConverter();

    /** Returns the text of the key's value, or of one of its elements. */
    String of(@Nullable Object value) {
        if (value != null && RefusedKey.isSeveral(value.getClass())) {
            throw value instanceof Map ? RefusedKey.collectionInName() : RefusedKey.collectionInList();
        }
        String text = value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : String.valueOf(value);
        if (value == null || text.isBlank()) {
            throw new RefusedKey("is null or blank, so unrelated calls would share a lock: pass a value");
        }
        requireStable(value instanceof byte[] ? text : value, text);
        return text;
    }

    void requireStable(Object value, String text) {
        RefusedKey.ifPresent(UnstableKeys.inText(value, text, classes));
    }

    static void requireSingle(Object part) {
        // Spring converts an Optional by its content.
        if (part instanceof Optional<?> optional) {
            optional.ifPresent(KeyText::requireSingle);
        } else if (RefusedKey.isSeveral(part.getClass())) {
            throw RefusedKey.collectionInName();
        }
    }

    /** SpEL would call {@code toString()} itself on a value that its converter declines. */
    @Override
    public boolean canConvert(@Nullable TypeDescriptor source, TypeDescriptor target) {
        return target.getType() == String.class || STANDARD.canConvert(source, target);
    }

    @Override
    public @Nullable Object convertValue(
            @Nullable Object value, @Nullable TypeDescriptor source, TypeDescriptor target) {
        if (value == null || target.getType() != String.class) {
            return STANDARD.convertValue(value, source, target);
        }
        requireSingle(value);
        String text = String.valueOf(
                STANDARD.canConvert(source, target) ? STANDARD.convertValue(value, source, target) : value);
        requireStable(value instanceof byte[] ? text : value, text);
        return text;
    }
}
