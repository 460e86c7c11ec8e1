// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Values in the replies of a server. Jedis returns a text as bytes, and Redisson as a string. */
public final class ReplyValues {

    /** Stands for the {@code null} of a reply. */
    public static final Object NOTHING = List.of();

    private ReplyValues() {}

    public static Object orNothing(@Nullable Object value) {
        return value == null ? NOTHING : value;
    }

    public static boolean isText(Object value) {
        return value instanceof byte[] || value instanceof String;
    }

    /** Returns an empty text for a value of another type. */
    public static String text(@Nullable Object value) {
        if (value instanceof byte[] bytes) {
            return new String(bytes, UTF_8);
        }
        return value instanceof String text ? text : "";
    }

    /** The type of a value, for messages. Never its content, which may be an owner token. */
    static String kind(Object value) {
        if (isText(value)) {
            return "a text";
        }
        if (value instanceof Long number) {
            return "the number " + number;
        }
        return value instanceof List<?> list ? "a list of " + list.size() : "something unknown";
    }
}
