// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

/** Whether a server deletes held locks to make room. LRU spares a lock, which is used every few seconds, while it has other keys to choose. */
enum Eviction {
    SPARES_LOCKS,

    /** The server is full, and its first eviction may be that of a lock. */
    IMMINENT,

    EVICTS_LOCKS;

    private static final double FULL = 0.95;

    static Eviction of(ServerFacts facts) {
        boolean isFull = facts.number("used_memory") >= facts.number("maxmemory") * FULL;
        if (!isFull || !isPossible(facts) || (isLru(facts) && !facts.hasFewExpiringKeys())) {
            return SPARES_LOCKS;
        }
        return facts.number("evicted_keys") > 0 ? EVICTS_LOCKS : IMMINENT;
    }

    /** Returns whether the settings of a server can lead to {@link #EVICTS_LOCKS}. */
    static boolean isPossible(ServerFacts facts) {
        return facts.number("maxmemory") > 0 && !policy(facts).matches("|noeviction|allkeys-lr[um]");
    }

    static String policy(ServerFacts facts) {
        return facts.field("maxmemory_policy");
    }

    private static boolean isLru(ServerFacts facts) {
        return policy(facts).matches("volatile-lr[um]");
    }
}
