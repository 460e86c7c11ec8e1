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

    /**
     * Lists keys. Does not read them, because keys of a slot that is being moved may be elsewhere. Ends after some 4,000 keys even if it
     * found fewer than wanted, because the server runs nothing else meanwhile.
     *
     * <p>ARGV: 1 cursor, 2 pattern, 3 number of keys wanted. Returns {next cursor, {key, ...}}.
     */
    public static final String SCAN_KEYS = script("found[#found + 1] = key");

    /** The same scan with other Lua statements for each {@code key}. They add its entry to {@code found}. */
    public static String script(String forEachKey) {
        return """
            local cursor, found, steps = ARGV[1], {}, 0
            repeat
              local page = redis.call('scan', cursor, 'match', ARGV[2], 'count', ARGV[3])
              cursor = page[1]
              for _, key in ipairs(page[2]) do
            %s  end
              steps = steps + 1
            until cursor == '0' or #found >= tonumber(ARGV[3]) or steps * ARGV[3] >= 4000
            return {cursor, found}
            """
                .formatted(forEachKey.indent(4));
    }

    public static ScanPage of(Object reply, String place) {
        if (!(reply instanceof List<?> page && page.size() == 2 && page.get(1) instanceof List<?> found)) {
            throw RequestFailures.unexpected(place, reply);
        }
        return new ScanPage(found, Optional.of(ReplyValues.text(page.get(0))).filter(next -> !next.equals(START)));
    }

    public static IllegalArgumentException invalidPosition() {
        return new IllegalArgumentException("a page must be requested with next() of the page before");
    }
}
