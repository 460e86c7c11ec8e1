// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.engine.internal.support.SafeLog;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redissupport.internal.EvictionWarning;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Asks each master once whether it may evict locks. No request waits for the answer. Thread-safe. */
public final class EvictionCheck {

    private final RedissonInternals internals;
    private final String serverName;
    private final Set<InetSocketAddress> asked = ConcurrentHashMap.newKeySet();
    private final EvictionWarning warning = new EvictionWarning();

    public EvictionCheck(RedissonInternals internals, String serverName) {
        this.internals = internals;
        this.serverName = serverName;
    }

    /** Asks the master of a key for its policy, unless it has been asked. A master that does not tell causes no warning. */
    public void start(String key) {
        try {
            if (internals.masterAddress(key).filter(asked::add).isPresent()) {
                internals.memoryInfo(key).thenAccept(info -> warning.check(serverName, info));
            }
        } catch (RuntimeException e) {
            SafeLog.log(Level.DEBUG, "the eviction policy could not be read", e);
        }
    }
}
