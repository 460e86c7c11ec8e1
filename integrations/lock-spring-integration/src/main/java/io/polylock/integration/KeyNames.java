// SPDX-License-Identifier: Apache-2.0
package io.polylock.integration;

import io.polylock.internal.integration.HashText;
import java.lang.System.Logger.Level;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Turns keys into the names of locks, and refuses those whose text has an identity hash. A class with its own {@code hashCode} is
 * accepted, because that hash can be the same in all processes.
 */
final class KeyNames {

    private final @Nullable ClassLoader classes = ClassUtils.getDefaultClassLoader();
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    String of(Object key) {
        String text = Objects.requireNonNull(key, "lockKey").toString();
        String type = key.getClass().getName();
        Optional<String> hash = text.equals(type + "@" + Integer.toHexString(System.identityHashCode(key)))
                ? Optional.of(text)
                : HashText.findIn(text, this::isClassWithIdentityHash);
        if (hash.isPresent()) {
            throw new IllegalArgumentException("the key contains an identity hash (" + hash.get()
                    + "), so each object would have a lock of its own: pass a property of it");
        }
        if (text.startsWith(type + "@") && !hasWarned.getAndSet(true)) {
            PolylockLockRegistry.LOG.log(
                    Level.WARNING,
                    "a key of the type " + type
                            + " is named by its hash, which differs between processes if it includes an enum"
                            + " or an object without a hashCode method: give that type a toString method");
        }
        return text;
    }

    private boolean isClassWithIdentityHash(String name) {
        try {
            return Class.forName(name, /* initialize= */ false, classes)
                            .getMethod("hashCode")
                            .getDeclaringClass()
                    == Object.class;
        } catch (ReflectiveOperationException | LinkageError otherText) {
            return false;
        }
    }
}
