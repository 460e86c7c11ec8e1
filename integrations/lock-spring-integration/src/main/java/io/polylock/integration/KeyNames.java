// SPDX-License-Identifier: Apache-2.0
package io.polylock.integration;

import java.lang.System.Logger.Level;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

/**
 * Turns keys into the names of locks, and refuses a key that is named by its own identity hash. Other text of that form causes a warning,
 * because it can be the same in all processes.
 */
final class KeyNames {

    /** The end of the output of {@link Object#toString()} for a class or an array. One identity hash in 2,000 is shorter. */
    private static final Pattern HASH = Pattern.compile("(\\.[A-Z][\\w$/]*;?|\\[[A-Z])@[0-9a-f]{6,8}(?![0-9a-z])");

    private final AtomicBoolean hasWarned = new AtomicBoolean();

    String of(Object key) {
        String text = Objects.requireNonNull(key, "lockKey").toString();
        if (!text.contains("@")) {
            return text;
        }
        String type = key.getClass().getName();
        if (text.equals(type + "@" + Integer.toHexString(System.identityHashCode(key)))) {
            throw new IllegalArgumentException("the key is named by its identity hash (" + text
                    + "), so each object would have a lock of its own: pass a property of it");
        }
        if ((text.startsWith(type + "@") || HASH.matcher(text).find()) && !hasWarned.getAndSet(true)) {
            PolylockLockRegistry.LOG.log(
                    Level.WARNING,
                    "the text of a key of the type " + type
                            + " seems to contain a hash, which may differ between processes,"
                            + " so that they do not exclude each other: give each part of the key a toString method");
        }
        return text;
    }
}
