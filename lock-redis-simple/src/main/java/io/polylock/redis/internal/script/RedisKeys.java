// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.redissupport.internal.Slots;
import io.polylock.spi.LockName;
import io.polylock.spi.support.Retention;
import java.util.Optional;

/**
 * The keys of a lock. The lock itself is a string at prefix + name, as with lock clients of other languages. A companion key has
 * its fencing token and label, and a third key the list of waiting backends. All three are in the same cluster slot. The last two
 * contain a control character, which neither a prefix nor a name may have, so that they never collide with a lock. Immutable.
 *
 * @param retention the time by which a companion key outlasts its lock
 */
public record RedisKeys(String prefix, Retention retention) {

    private static final String MARK = "polylock\u0001";
    private static final String WAITING_MARK = "polylock\u0002";

    /** The key for the id of the server's data. The same for all prefixes, because they lose their data together. */
    public static final String INCARNATION = MARK + "node";

    /** The key for the process that has written the data of a quorum's node. */
    static final String PROCESS = MARK + "process";

    public String lock(LockName name) {
        return prefix.concat(name.value());
    }

    /** The key for the settings of a client of a quorum. Quorums with different prefixes share no locks, and may differ. */
    String quorumSettings() {
        return MARK + "settings:" + prefix;
    }

    /** A key in a slot of a cluster that belongs to no lock. */
    static String inSlot(int slot) {
        return INCARNATION + '{' + Slots.tag(slot) + '}';
    }

    public static String companion(String lockKey) {
        return Slots.companion(MARK, lockKey);
    }

    /** The key of the list of backends that wait for a lock. */
    public static String waitingList(String lockKey) {
        return Slots.companion(WAITING_MARK, lockKey);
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
}
