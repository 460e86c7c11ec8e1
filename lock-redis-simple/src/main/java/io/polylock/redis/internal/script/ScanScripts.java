// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.redissupport.internal.ScanPage;

/** The Lua text of the scripts that list locks. */
final class ScanScripts {

    /** Lists locks. An entry has only the first characters of the value, unless that is a group of readers. */
    static final Script SCAN = Script.of(ScanPage.script(LuaBlocks.GROUP_ID + """
            local kind = redis.call('type', key).ok
            local value = kind == 'string' and redis.call('getrange', key, 0, 63)
            if value and string.find(value, GROUP_ID) then
              value = redis.call('getrange', key, 0, -1)
            end
            if kind ~= 'none' then
              found[#found + 1] = {key, kind, value, redis.call('pttl', key)}
            end
            """));

    /** Lists the keys of locks on a node of a cluster. */
    static final Script SCAN_KEYS = Script.of(ScanPage.SCAN_KEYS);

    private ScanScripts() {}
}
