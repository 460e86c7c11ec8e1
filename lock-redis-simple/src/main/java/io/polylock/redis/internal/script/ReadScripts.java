// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import static io.polylock.redissupport.internal.LuaScript.block;

import io.polylock.redissupport.internal.LuaReplies;
import io.polylock.redissupport.internal.ReaderGroups;
import io.polylock.redissupport.internal.master.Restorer;

/**
 * The Lua text of the scripts for readers. The rules of {@link LockScripts} apply. The value of the lock is {@code ID shared ENTRY
 * ENTRY}, with the entries of {@link ReaderGroups}. ID is the first eight digits of the owner token that started the group.
 */
final class ReadScripts {

    /** Reads the group, if {@code held} is one. */
    private static final String GROUP = LuaBlocks.GROUP_ID + """
            local group = held and string.match(held, GROUP_ID)
            local entries = group and held or ''
            """;

    private static final String STORE = """
            local function store(members, expiry)
              redis.call('set', lock_key, group .. ' shared ' .. members, 'pxat', expiry)
            end
            """;

    private static final String READ_FOR_WRITE =
            "local held = read(lock_key, 'getex') -- after this first write, a full server accepts SET";

    private static final String REQUIRE_MEMBER = """
            if not own then
              return held and OTHER_OWNER or ABSENT
            end
            """;

    static final Script ACQUIRE = Script.of(
                    """
            -- Starts or joins a group of readers. Returns the fencing token as text, or a number as acquire.lua does.
            -- If readers are held back or the group is full, the number is the time in ms until a retry.
            -- The channel and the command that adds it to the waiting list are present only if the caller waits.
            local lock_key, companion_key, waiting_key = KEYS[1], KEYS[2], KEYS[3]
            """,
                    LuaBlocks.RETENTION,
                    "local owner, ttl, channel, push = ARGV[1], ARGV[2], ARGV[3], ARGV[4]\n",
                    LuaReplies.CONTENTION,
                    LuaReplies.REFUSALS,
                    LuaBlocks.READ,
                    LuaBlocks.ADD_WAITER,
                    LuaBlocks.COMPANION,
                    """
            local function contended(reply)
              read(lock_key, 'getex')
              if channel then
                add_waiter(channel, push)
              end
              return reply
            end
            """,
                    "local held = read(lock_key)",
                    GROUP,
                    STORE,
                    ReaderGroups.MEMBERS,
                    block(
                            "if held and not group then",
                            "local left = redis.call('pttl', lock_key)",
                            LuaBlocks.HOLDER_REPLY,
                            "return contended(reply)"),
                    ReaderGroups.REQUIRE_ADMISSION,
                    ReaderGroups.GRANT,
                    "-- The readers that wait in other processes can join a new group.",
                    block("if starts then", LuaBlocks.SIGNAL_ALL, "signal_all(waiting_key)"),
                    "return string.format('%.0f', token)\n")
            .withLeaseReply(byte[].class::isInstance);

    static final Script RENEW = Script.of(
                    """
            -- Renews one reader. The second key is the companion.
            local lock_key = KEYS[1]
            local owner, ttl = ARGV[1], ARGV[2]
            """,
                    LuaBlocks.RETENTION,
                    LuaReplies.OWNERSHIP,
                    LuaBlocks.SLACK,
                    LuaBlocks.READ,
                    READ_FOR_WRITE,
                    GROUP,
                    ReaderGroups.OWN_ENTRY,
                    REQUIRE_MEMBER,
                    LuaBlocks.EXTEND_COMPANIONS,
                    """
            local function replace(value, expiry)
              if expiry then
                redis.call('set', lock_key, value, 'pxat', expiry)
              else
                redis.call('set', lock_key, value, 'keepttl')
              end
            end
            """,
                    ReaderGroups.RENEW,
                    "return HELD\n")
            .withLeaseReply(reply -> reply.equals(1L));

    static final Script RELEASE = Script.of(
            """
            -- Removes a reader. The last one frees the lock and signals all waiting backends. Only the first key is required.
            local lock_key, companion_key, waiting_key = KEYS[1], KEYS[2], KEYS[3]
            local owner = ARGV[1]
            """,
            LuaBlocks.RETENTION,
            LuaBlocks.RELEASE_REPLIES,
            LuaBlocks.READ,
            READ_FOR_WRITE,
            GROUP,
            STORE,
            ReaderGroups.MEMBERS,
            REQUIRE_MEMBER,
            block("if #others > 0 then", LuaBlocks.SPARE_TTL, """
            store_members()
            local unused_ttl = own - last
            retention = retention + last - millis
            """, LuaBlocks.SHORTEN_COMPANION, "return HELD"),
            LuaBlocks.DELETE,
            LuaBlocks.SIGNAL_ALL,
            "return signal_all(waiting_key) and HELD_UNSIGNALLED or HELD\n");

    static final Script RESTORE = Script.of(
            """
            -- Writes back a reader that the server may have forgotten.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local owner, ttl, token_text = ARGV[1], ARGV[2], ARGV[3]
            """,
            LuaBlocks.RETENTION,
            LuaBlocks.READ,
            LuaBlocks.COMPANION,
            READ_FOR_WRITE,
            "local holder = held and string.sub(held, 1, 8)\n",
            Restorer.REQUIRE_NO_LATER_GRANT,
            GROUP,
            STORE,
            ReaderGroups.RESTORE,
            "return RESTORED\n");

    static final Script HOLD_BACK = Script.of(
            """
            -- Holds back new readers for ttl ms, if a group holds the lock. The first argument and the reply are not used.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local ttl = ARGV[2]
            """,
            LuaBlocks.GROUP_ID,
            LuaBlocks.READ,
            LuaBlocks.COMPANION,
            READ_FOR_WRITE,
            block("if held and string.find(held, GROUP_ID) then", ReaderGroups.HOLD_BACK),
            "return 0\n");

    private ReadScripts() {}
}
