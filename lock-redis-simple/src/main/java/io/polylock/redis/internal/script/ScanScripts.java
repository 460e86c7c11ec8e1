// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.redissupport.internal.ScanPage;

/** The Lua text of the scripts that list locks. */
final class ScanScripts {

    /*
     * Lists locks. Ends after 4,000 keys even if it found fewer locks than wanted, because the server runs nothing else meanwhile.
     * ARGV: 1 cursor, 2 pattern, 3 number of locks wanted.
     * Returns {next cursor, {{key, type, first characters of the value, remaining TTL in ms}, ...}}. The value of a group of readers is
     * complete.
     */
    static final Script SCAN = Script.of(ScanPage.script(
            """
            local kind = redis.call('type', key).ok
            local value = kind == 'string' and redis.call('getrange', key, 0, 63)
            if value and string.find(value, GROUP_ID) then
              value = redis.call('getrange', key, 0, -1)
            end
            if kind ~= 'none' then
              found[#found + 1] = {key, kind, value, redis.call('pttl', key)}
            end
            """
                    .replace("GROUP_ID", LockScripts.GROUP_ID)));

    /** Lists the keys of locks on a node of a cluster. */
    static final Script SCAN_KEYS = Script.of(ScanPage.SCAN_KEYS);

    private ScanScripts() {}
}
