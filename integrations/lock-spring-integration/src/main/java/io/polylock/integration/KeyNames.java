// SPDX-License-Identifier: Apache-2.0
package io.polylock.integration;

import io.polylock.internal.integration.HashText;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Turns keys into the names of locks, and refuses those whose text has an identity hash. A class with its own {@code hashCode} is
 * accepted, because that hash can be the same in all processes.
 */
final class KeyNames {

    private final @Nullable ClassLoader classes = ClassUtils.getDefaultClassLoader();

    String of(Object key) {
        String text = Objects.requireNonNull(key, "lockKey").toString();
        Optional<String> hash = inheritsFromObject(key.getClass(), "toString") && hasIdentityHash(key.getClass())
                ? Optional.of(text)
                : HashText.findIn(text, this::isClassWithIdentityHash);
        if (hash.isPresent()) {
            throw new IllegalArgumentException("the key contains an identity hash (" + hash.get()
                    + "), so each object would have a lock of its own: pass a property of it");
        }
        return text;
    }

    private boolean isClassWithIdentityHash(String name) {
        try {
            return hasIdentityHash(Class.forName(name, /* initialize= */ false, classes));
        } catch (ClassNotFoundException | LinkageError otherText) {
            return false;
        }
    }

    private static boolean hasIdentityHash(Class<?> type) {
        return !type.isInterface() && inheritsFromObject(type, "hashCode");
    }

    private static boolean inheritsFromObject(Class<?> type, String method) {
        return ClassUtils.getMethod(type, method).getDeclaringClass() == Object.class;
    }
}
