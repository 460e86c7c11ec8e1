// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.internal.support.SafeLog;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Warns if a master may evict locks. With a memory limit every policy except noeviction may do so, because the key of a lock has
 * a TTL. No request waits for the check. Thread-safe.
 */
final class EvictionCheck {

    private static final Pattern MEMORY_LIMIT = Pattern.compile("(?m)^maxmemory:[1-9]");
    private static final Pattern POLICY = Pattern.compile("(?m)^maxmemory_policy:(?!noeviction)(\\S+)");

    private final RedissonInternals internals;
    private final String place;
    private final Set<InetSocketAddress> asked = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean warned = new AtomicBoolean();

    EvictionCheck(RedissonInternals internals, String place) {
        this.internals = internals;
        this.place = place;
    }

    /** Asks the master of a key for its policy, unless it has been asked. A master that does not tell causes no warning. */
    void start(String key) {
        try {
            if (internals.masterAddress(key).filter(asked::add).isPresent()) {
                internals.memoryInfo(key).thenAccept(this::check);
            }
        } catch (RuntimeException e) {
            SafeLog.log(Level.DEBUG, "the eviction policy could not be read", e);
        }
    }

    private void check(String info) {
        Matcher policy = POLICY.matcher(info);
        if (MEMORY_LIMIT.matcher(info).find() && policy.find() && warned.compareAndSet(false, true)) {
            SafeLog.log(
                    Level.WARNING,
                    place + " may delete locks that are held when its memory is full (maxmemory-policy "
                            + policy.group(1) + "): set it to noeviction, or keep locks on a server of their own");
        }
    }
}
