// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.spi.ReadLeases;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The parts of the scripts for {@link ReadLeases} that do not depend on the type of the lock's key.
 *
 * <p>A group is a text of entries {@code OWNER=END}, and the lock expires with the latest end. The label in the companion key is
 * {@code readers}, or {@code readers, held back until TIME}; the next exclusive grant thus removes that mark. Times are milliseconds
 * since 1970 by the server's clock. An entry includes its last millisecond, as the expiry of a key does.
 *
 * <p>The blocks need the variables {@code lock_key}, {@code companion_key}, {@code owner} and {@code ttl}.
 */
public final class ReaderGroups {

    /**
     * Reads the members: {@code own} is the end of the caller or false, {@code others} are the other entries, and {@code last} is
     * their latest end. Needs the text {@code entries}, and the function {@code store(entries, expiry)}.
     */
    public static final String MEMBERS = """
            -- Each reader has an entry OWNER=END. own is the caller's end, and last is the latest end of the others.
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            local millis = math.floor(now / 1000)
            local own, others, last = false, {}, 0
            for entry, reader, digits in string.gmatch(entries, '((%x+)=(%d+))') do
              local ends = tonumber(digits)
              if ends >= millis and reader == owner then
                own = ends
              elseif ends >= millis then
                others[#others + 1] = entry
                last = math.max(last, ends)
              end
            end
            local function store_members(own_end)
              if own_end then
                others[#others + 1] = owner .. '=' .. string.format('%.0f', own_end)
              end
              store(table.concat(others, ' '), string.format('%.0f', math.max(last, own_end or 0)))
            end
            """;

    /**
     * Returns unless the caller may be a member. Writes nothing. Needs {@link #MEMBERS}, and the functions {@code companion()} and
     * {@code contended(ms)}.
     */
    public static final String REQUIRE_ADMISSION = """
            -- A new reader is refused while a writer holds readers back, or while the group is full.
            local MAX_READERS, RETRY_WHEN_FULL = $MOST, $RETRY
            local grant = companion()
            local digits, id = string.match(grant or '', '^(%d+) (%x+) ')
            if grant and not digits then
              return FOREIGN_COMPANION
            end
            if not own then
              local mark = tonumber(string.match(grant or '', '^%d+ %x+ readers, held back until (%d+)$') or 0)
              if mark >= millis then
                return contended(math.max(1, mark - millis))
              elseif #others >= MAX_READERS then
                return contended(RETRY_WHEN_FULL)
              end
            end
            """.replace("$MOST", Integer.toString(ReadLeases.MAX_READERS))
            .replace("$RETRY", Long.toString(ReadLeases.RETRY_WHEN_FULL.toMillis()));

    private static final String JOIN = """
            own = math.max(own or 0, millis + ttl)
            local companion_ttl = math.max(last, own, math.ceil(token / 1000)) - millis + retention
            redis.call('set', companion_key, grant, 'px', string.format('%.0f', companion_ttl))
            store_members(own)
            """;

    /**
     * Makes the caller a member, and sets {@code token} and {@code starts}. A group whose companion key is lost gets a new token.
     * Needs {@link #REQUIRE_ADMISSION}, {@code retention}, and {@code
     * group}: the id of the group, or a false value if the lock is free.
     */
    public static final String GRANT = """
            -- All readers of a group share one fencing token. The companion is written first, so that a full server refuses the grant.
            local starts = not own and #others == 0
            local token = tonumber(digits or 0)
            group = group or string.sub(owner, 1, 8)
            if starts or id ~= group then
              token = math.max(token + 1, now)
              grant = string.format('%.0f', token) .. ' ' .. group .. ' readers'
            end
            if token >= 2 ^ 53 then
              return TOKENS_USED_UP
            end
            """ + JOIN;

    /**
     * Finds the entry of the caller without reading the others, because all members of a large group renew. Sets {@code own} as
     * {@link #MEMBERS} does. Needs the text {@code entries}. The TTL is read before the time, so that their sum is not before the expiry.
     */
    public static final String OWN_ENTRY = """
            -- Finds the caller's entry OWNER=END without parsing the others. own is its end, or false if that has passed.
            local left = redis.call('pttl', lock_key)
            local time = redis.call('time')
            local millis = time[1] * 1000 + math.floor(time[2] / 1000)
            local _, before_end = string.find(entries, owner .. '=', 1, true)
            local digits = before_end and string.match(entries, '^%d+', before_end + 1)
            local own = digits and tonumber(digits) >= millis and tonumber(digits)
            """;

    /**
     * Restarts the TTL of the caller, which is a member. Needs
     * {@link #OWN_ENTRY}, and the function {@code replace(entries, expiry)}, whose expiry is false if the lock lasts long enough.
     */
    public static final String RENEW = """
            -- Always writes, so that replicas have something to acknowledge.
            own = math.max(own, millis + ttl)
            local own_end = string.format('%.0f', own)
            replace(string.sub(entries, 1, before_end) .. own_end .. string.sub(entries, before_end + #digits + 1),
              own - millis > left and own_end)
            """;

    /** Writes the mark while a group holds the lock. Needs the function {@code companion()}. */
    public static final String HOLD_BACK = """
            -- The mark is part of the companion, so the next exclusive grant removes it.
            local grant, mark = string.match(companion() or '', '^(%d+ %x+ readers)%D*(%d*)$')
            if grant then
              local time = redis.call('time')
              local ends = math.max(tonumber(mark) or 0, time[1] * 1000 + math.floor(time[2] / 1000) + ttl)
              redis.call('set', companion_key, grant .. ', held back until ' .. string.format('%.0f', ends), 'keepttl')
            end
            """;

    /**
     * Makes the caller a member again, with its former token. Needs the block of {@code Restorer}, {@code retention}, {@code group},
     * {@code entries} and the function {@code store}.
     */
    public static final String RESTORE = """
            -- The reader joins its group if another member has written that back, and starts it otherwise.
            if not (is_same_grant and group) then
              group, entries = is_same_grant and last_owner or string.sub(owner, 1, 8), ''
            end
            if not is_same_grant then
              grant = token_text .. ' ' .. group .. ' readers'
            end

            """ + MEMBERS + "\n" + JOIN;

    private static final Pattern END = Pattern.compile("=([0-9]{1,16})");

    private ReaderGroups() {}

    /**
     * The label of a group, or empty for a text without entries. The remaining TTL gives the server's time, because the lock expires
     * with the latest end. Inspection thus needs no permission for TIME.
     */
    public static Optional<String> label(String entries, long remainingMillis) {
        long[] ends = END.matcher(entries)
                .results()
                .mapToLong(entry -> Long.parseLong(entry.group(1)))
                .toArray();
        if (ends.length == 0) {
            return Optional.empty();
        }
        long now = Arrays.stream(ends).max().orElseThrow() - Math.max(0, remainingMillis);
        return Optional.of(ReadLeases.label(
                (int) Arrays.stream(ends).filter(end -> end >= now).count()));
    }
}
