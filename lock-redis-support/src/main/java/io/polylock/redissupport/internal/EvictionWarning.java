// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.engine.internal.support.SafeLog;
import java.lang.System.Logger.Level;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Warns once if a server may evict locks. With a memory limit every policy except noeviction may do so, because the key of a lock has a
 * TTL. Thread-safe.
 */
public final class EvictionWarning {

    private static final Pattern MEMORY_LIMIT = Pattern.compile("(?m)^maxmemory:[1-9]");
    private static final Pattern POLICY = Pattern.compile("(?m)^maxmemory_policy:(?!noeviction)(\\S+)");

    private final AtomicBoolean warned = new AtomicBoolean();

    public EvictionWarning() {}

    /** Reads the section on memory in an answer to {@code INFO}. */
    public void check(String serverName, String info) {
        Matcher policy = POLICY.matcher(info);
        if (MEMORY_LIMIT.matcher(info).find() && policy.find() && warned.compareAndSet(false, true)) {
            SafeLog.log(
                    Level.WARNING,
                    serverName + " may delete locks that are held when its memory is full (maxmemory-policy "
                            + policy.group(1) + "): set it to noeviction, or keep locks on a server of their own");
        }
    }
}
