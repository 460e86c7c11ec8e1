// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.internal.support.Retention;
import io.polylock.spi.LockName;
import java.util.List;
import java.util.Optional;
import redis.clients.jedis.util.JedisClusterCRC16;

/**
 * The keys of a lock. The lock itself is a string at prefix + name, as with lock clients of other languages. A companion key has
 * its fencing token and label, and a third key the list of waiting backends. All three are in the same cluster slot. The last two
 * contain a control character, which neither a prefix nor a name may have, so that they never collide with a lock. Immutable.
 */
public final class RedisKeys {

    /** The number of slots of a cluster. */
    public static final int SLOTS = 16_384;

    private static final String MARK = "polylock\u0001";
    private static final String WAITING_MARK = "polylock\u0002";
    private static final String INCARNATION = MARK + "node";

    private final String prefix;
    private final Retention retention;

    public RedisKeys(String prefix) {
        this(prefix, Retention.DEFAULT);
    }

    public RedisKeys(String prefix, Retention retention) {
        this.prefix = prefix;
        this.retention = retention;
    }

    /** The time by which a companion key outlasts its lock. */
    Retention retention() {
        return retention;
    }

    public String lock(LockName name) {
        return prefix + name.value();
    }

    /** The key for the id of the server's data. The same for all prefixes, because they lose their data together. */
    public static String incarnation() {
        return INCARNATION;
    }

    /** A key in a slot of a cluster that belongs to no lock. */
    static String inSlot(int slot) {
        return INCARNATION + '{' + tag(slot) + '}';
    }

    /**
     * The companion key of a lock. A cluster hashes the part between the first opening and the next closing brace, or else the
     * whole key. The companion key repeats that part in braces. If the part has a closing brace itself, a short text of the same
     * slot replaces it.
     */
    public static String companion(String lockKey) {
        return inSlotOf(lockKey, MARK);
    }

    /** The key of the list of backends that wait for a lock. */
    public static String waitingList(String lockKey) {
        return inSlotOf(lockKey, WAITING_MARK);
    }

    /** The lock key, its companion key and the key of its waiting list. */
    static List<String> all(String lockKey) {
        return List.of(lockKey, companion(lockKey), waitingList(lockKey));
    }

    /** The name of the lock with a key, or empty if no lock can have that key. */
    public Optional<LockName> nameAt(String key) {
        if (!key.startsWith(prefix)) {
            return Optional.empty();
        }
        try {
            return Optional.of(new LockName(key.substring(prefix.length())));
        } catch (IllegalArgumentException notALock) {
            return Optional.empty();
        }
    }

    /** The pattern for SCAN that matches the keys of all locks. */
    String pattern() {
        return prefix.replaceAll("[\\\\*?\\[\\]^-]", "\\\\$0") + "*";
    }

    /** The slot of a key in a cluster. */
    public static int slot(String key) {
        return slotOfHashed(hashed(key));
    }

    /** A short text without braces whose hash is a slot. */
    public static String tag(int slot) {
        return SlotTags.TAGS[slot];
    }

    private static int slotOfHashed(String hashed) {
        return JedisClusterCRC16.getCRC16(hashed.getBytes(UTF_8)) % SLOTS;
    }

    private static String inSlotOf(String lockKey, String mark) {
        String hashed = hashed(lockKey);
        if (hashed.indexOf('}') >= 0) {
            return mark + '{' + tag(slotOfHashed(hashed)) + '}' + lockKey;
        }
        return mark + '{' + hashed + '}' + (hashed.equals(lockKey) ? "" : lockKey);
    }

    private static String hashed(String key) {
        int open = key.indexOf('{');
        int close = open < 0 ? -1 : key.indexOf('}', open);
        return close > open + 1 ? key.substring(open + 1, close) : key;
    }

    /** The texts of {@link #tag}, computed at first use. */
    private static final class SlotTags {

        private static final String[] TAGS = fill();

        private static String[] fill() {
            String[] tags = new String[SLOTS];
            for (int filled = 0, number = 0; filled < SLOTS; number++) {
                String tag = Integer.toString(number, Character.MAX_RADIX);
                int slot = slotOfHashed(tag);
                if (tags[slot] == null) {
                    tags[slot] = tag;
                    filled++;
                }
            }
            return tags;
        }
    }
}
