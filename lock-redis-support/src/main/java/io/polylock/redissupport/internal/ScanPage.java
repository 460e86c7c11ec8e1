// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import java.util.List;
import java.util.Optional;

/**
 * The reply of a script that lists locks.
 *
 * @param next the cursor of SCAN for the next page; empty after the last one
 */
public record ScanPage(List<?> found, Optional<String> next) {

    /** The cursor at the start of a SCAN, and after its end. */
    public static final String START = "0";

    /** Lists keys. Does not read them, because keys of a slot that is being moved may be elsewhere. */
    public static final String SCAN_KEYS = script("found[#found + 1] = key");

    /** The same scan with other Lua statements for each {@code key}. They add its entry to {@code found}. */
    public static String script(String forEachKey) {
        return """
            -- Reads one page of a scan, and returns {next cursor, {entry, ...}}.
            -- Ends after some 4,000 keys even if it has found fewer than wanted, because the server runs nothing else meanwhile.
            local cursor, pattern, wanted = ARGV[1], ARGV[2], ARGV[3]

            local found, steps = {}, 0
            repeat
              local page = redis.call('scan', cursor, 'match', pattern, 'count', wanted)
              cursor = page[1]
              for _, key in ipairs(page[2]) do
            %s  end
              steps = steps + 1
            until cursor == '0' or #found >= tonumber(wanted) or steps * wanted >= 4000
            return {cursor, found}
            """.formatted(forEachKey.indent(4));
    }

    public static ScanPage of(Object reply, String serverName) {
        if (!(reply instanceof List<?> page && page.size() == 2 && page.get(1) instanceof List<?> found)) {
            throw RequestFailures.unexpected(serverName, reply);
        }
        return new ScanPage(found, Optional.of(ReplyValues.text(page.get(0))).filter(next -> !next.equals(START)));
    }

    public static IllegalArgumentException invalidPosition() {
        return new IllegalArgumentException("a page must be requested with next() of the page before");
    }
}
