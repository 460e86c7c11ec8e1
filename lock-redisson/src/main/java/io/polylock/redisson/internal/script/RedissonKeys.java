// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.script;

import io.polylock.redissupport.internal.Slots;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The keys and the channel of a lock. The record is at the key of an {@code RLock} of the same name. Fencing token and label
 * are at a second key, the companion. It is in the same cluster slot, and has a control character, so that it is never the key
 * of another lock.
 */
public final class RedissonKeys {

    private static final String PREFIX = "polylock\u0003";
    private static final Pattern COMPANION = Pattern.compile(PREFIX + "\\{([^}]*)\\}(.*)", Pattern.DOTALL);
    private static final String CHANNEL_PREFIX = "redisson_lock__channel:";

    /** The pattern of all companions, for SCAN. */
    static final String COMPANIONS = PREFIX + "{*";

    private RedissonKeys() {}

    public static String companion(String lock) {
        return Slots.companion(PREFIX, lock);
    }

    /** A key in a slot that is never used for data. A script needs a key to reach the server of the slot. */
    static String unusedKey(int slot) {
        return PREFIX + '{' + Slots.tag(slot) + '}';
    }

    /** The lock key of a companion; empty if the key is no companion. */
    public static Optional<String> lockOf(String companion) {
        Matcher parts = COMPANION.matcher(companion);
        if (!parts.matches()) {
            return Optional.empty();
        }
        String lock = parts.group(2).isEmpty() ? parts.group(1) : parts.group(2);
        return Optional.of(lock).filter(key -> companion(key).equals(companion));
    }

    /** The channel on which an {@code RLock} publishes its release. */
    public static String channel(String lock) {
        return CHANNEL_PREFIX + (lock.contains("{") ? lock : '{' + lock + '}');
    }

    /** True if the channel is in another slot than the lock, so that a script on the lock cannot publish to it. */
    static boolean isChannelInOtherSlot(String lock) {
        return (lock.contains("{") || lock.contains("}")) && Slots.of(channel(lock)) != Slots.of(lock);
    }
}
