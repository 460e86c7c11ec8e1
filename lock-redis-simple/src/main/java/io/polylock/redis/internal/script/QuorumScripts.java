// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import java.util.List;

/** The Lua text of the scripts that a quorum runs on its nodes. The rules of {@link LockScripts} apply. */
final class QuorumScripts {

    /**
     * {@code memory} returns the id of the server's data and the time since when the data exists. It writes both if the server has
     * none. {@code text} converts a large number for a reply.
     */
    private static final String MEMORY =
            """
            local function text(number)
              return string.format('%.0f', number)
            end
            local function memory(key, now)
              local incarnation = read(key, '')
              if not incarnation then
                redis.call('set', key, ARGV[#ARGV] .. ' ' .. text(now))
                return ARGV[#ARGV], now
              end
              return string.match(incarnation, '^([%w-]+) (%d+)$')
            end
            """;

    /*
     * Acquires a lock, or takes it over, on a node of a quorum.
     * KEYS: 1 lock, 2 companion, 3 waiting list, 4 incarnation.
     * ARGV: 1 to 3 as in LockScripts.ACQUIRE, 4 owner token of the current holder for a hand-over, or empty; if this backend waits for the lock
     * 5 its channel, 6 command that adds it to the list; last the id for a new incarnation.
     * Returns {token, incarnation id, its age in us, the clock in us, owner before (free, own, givers)}, all as text, or the
     * remaining TTL of the holder in ms.
     */
    static final Script JOIN = Script.of(
                    LockScripts.RETENTION,
                    LockScripts.READ,
                    LockScripts.ADD_TO_WAITING_LIST,
                    MEMORY,
                    """
            local held = read(KEYS[1], '')
            if held and held ~= ARGV[1] and (ARGV[4] == '' or held ~= ARGV[4]) then
              read(KEYS[1], '', 'getex')
              local left = redis.call('pttl', KEYS[1])
              if ARGV[7] then
                add_waiter(ARGV[5], ARGV[6])
              end
              return #held == 32 and not string.find(held, '%X') and left or -1000 - left
            end
            """,
                    LockScripts.NEXT_TOKEN,
                    """
            local id, since = memory(KEYS[4], now)
            if not id then
              return -12
            end
            """,
                    LockScripts.GRANT,
                    """
            local before = not held and 'free' or held == ARGV[1] and 'own' or 'givers'
            return {token_text, id, text(math.max(0, now - since)), text(now), before}
            """)
            .withLeaseReply(List.class::isInstance);

    /*
     * Reads the incarnation: a random id of the server's data, and the time since when the data exists.
     * KEYS: 1 incarnation.
     * ARGV: 1 new start time in us, or empty to keep the old one, 2 id for a new incarnation.
     * Returns {incarnation id, its age in us, the clock in us}, all as text.
     */
    static final Script READ_INCARNATION = Script.of(
            LockScripts.READ,
            MEMORY,
            """
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            local id, since = memory(KEYS[1], now)
            if not id then
              return -12
            end
            if ARGV[1] ~= '' then
              since = ARGV[1]
              redis.call('set', KEYS[1], id .. ' ' .. since)
            end
            return {id, text(math.max(0, now - since)), text(now)}
            """);

    /*
     * Stores the fencing token that a quorum has agreed on.
     * KEYS: 1 lock, 2 companion, 3 incarnation.
     * ARGV: 1 owner token, 2 fencing token, 3 label, 4 largest clock skew in us, 5 incarnation id that JOIN returned.
     * Returns 1 confirmed, 0 not the owner, -1 outdated, -2 ahead of the clock, -3 the server lost its data since JOIN.
     */
    static final Script CONFIRM = Script.of(
                    LockScripts.RETENTION,
                    LockScripts.READ,
                    """
            if read(KEYS[1], '') ~= ARGV[1] then
              return 0
            end
            local token_text = ARGV[2]
            local token = tonumber(token_text)
            local companion = read(KEYS[2], '')
            local stored = companion and tonumber(string.match(companion, '^(%d+) %x+ '))
            if companion and not stored then
              return -10
            end
            local memory = read(KEYS[3], '')
            if not companion or not memory or string.match(memory, '^[%w-]+') ~= ARGV[5] then
              return -3
            end
            if stored > token then
              return -1
            end
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            if token - now > tonumber(ARGV[4]) then
              return -2
            end
            local left = redis.call('pttl', KEYS[1])
            """,
                    LockScripts.WRITE_COMPANION,
                    "return 1")
            .withLeaseReply(reply -> reply.equals(1L));

    /** Stores the text ARGV[1] for ARGV[2] ms. Returns the text that it replaces, or null. */
    static final Script EXCHANGE = Script.of("return redis.call('set', KEYS[1], ARGV[1], 'px', ARGV[2], 'get')");

    private QuorumScripts() {}
}
