// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.script;

import static io.polylock.redissupport.internal.LuaScript.block;

import io.polylock.redissupport.internal.LuaReplies;
import io.polylock.redissupport.internal.LuaScript;
import io.polylock.redissupport.internal.ReaderGroups;
import io.polylock.redissupport.internal.master.Restorer;

/**
 * The Lua scripts for readers. The rules of {@link LockScripts} apply. A group is the only field of the lock, so that an {@code RLock}
 * sees an ordinary holder. The name of the field begins with the first eight digits of the owner token that started the group. Its
 * value has the entries of {@link ReaderGroups}.
 */
public final class ReadScripts {

    /** The reply of RELEASE if the caller was the last member. */
    public static final long GROUP_ENDED = 2;

    private static final String GROUP =
            String.join("\n", LuaBlocks.GROUP_SUFFIX, LuaBlocks.WRITE_NOTHING, LuaBlocks.KIND, """
            -- Reads a free lock too, so that a user who lacks the permissions for the release gets no grant.
            local group, entries = false, ''
            if (kind == 'hash' or kind == 'none') and redis.call('hlen', lock_key) <= 1 then
              local field = redis.call('hkeys', lock_key)[1] or ''
              local value = redis.call('hget', lock_key, field)
              if string.sub(field, 9) == GROUP_SUFFIX and string.find(value, '=', 1, true) then
                group, entries = string.sub(field, 1, 8), value
              end
            end
            """);

    private static final String STORE = """
            -- The first PEXPIREAT fails before HSET could create a lock that never expires. After it, a full server accepts the HSET.
            local function store(members, expiry)
              redis.call('pexpireat', lock_key, expiry)
              redis.call('hset', lock_key, group .. GROUP_SUFFIX, members)
              redis.call('pexpireat', lock_key, expiry)
            end
            """;

    static final LuaScript ACQUIRE = LuaScript.of(
            """
            -- Starts or joins a group of readers. Returns the same as acquire.lua.
            -- If readers are held back or the group is full, the number is the time in ms until a retry.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local owner, ttl, retention, publish, channel = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]
            """,
            LuaReplies.CONTENTION,
            LuaReplies.REFUSALS,
            GROUP,
            STORE,
            ReaderGroups.MEMBERS,
            LuaBlocks.COMPANION,
            """
            local function contended(reply)
              write_nothing()
              return reply
            end
            """,
            block("if kind ~= 'none' and not group then", LuaBlocks.HOLDER_REPLY, "return contended(holder_reply())"),
            ReaderGroups.REQUIRE_ADMISSION,
            ReaderGroups.GRANT,
            LuaBlocks.SIGNAL,
            """
            if starts or id ~= group then
              signal(publish, channel) -- the readers that wait in other processes can join a new group
            end
            return string.format('%.0f', token)
            """);

    static final LuaScript RENEW = LuaScript.of(
            """
            -- Renews one reader. The second key is the companion.
            local lock_key = KEYS[1]
            local owner, ttl, retention = ARGV[1], ARGV[2], ARGV[3]
            """,
            LuaReplies.OWNERSHIP,
            GROUP,
            ReaderGroups.OWN_ENTRY,
            """
            if not own then
              write_nothing()
              return kind == 'none' and ABSENT or OTHER_OWNER
            end
            """,
            LuaBlocks.EXTEND_COMPANIONS,
            """
            local function replace(value, expiry)
              if expiry then
                redis.call('pexpireat', lock_key, expiry)
              else
                write_nothing()
              end
              redis.call('hset', lock_key, group .. GROUP_SUFFIX, value)
            end
            """,
            ReaderGroups.RENEW,
            "return HELD\n");

    public static final LuaScript RELEASE = LuaScript.of(
            """
            -- Removes a reader. Returns HELD if others remain, and GROUP_ENDED if the lock is free now. The second argument is not used.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local owner, retention, publish, channel = ARGV[1], tonumber(ARGV[3]), ARGV[4], ARGV[5]
            """,
            "local GROUP_ENDED = " + GROUP_ENDED,
            LockScripts.RELEASE_REPLIES,
            GROUP,
            STORE,
            ReaderGroups.MEMBERS,
            """
            if not own then
              write_nothing()
              return kind == 'none' and ABSENT or OTHER_OWNER
            end
            local others_remain = #others > 0
            if others_remain then
              store_members()
              retention = retention + last - millis
            else
              redis.call('hdel', lock_key, group .. GROUP_SUFFIX)
            end
            """,
            LuaBlocks.SHORTEN_COMPANION,
            LuaBlocks.SIGNAL,
            """
            if others_remain then
              return HELD
            end
            return type(signal(publish, channel)) == 'table' and HELD_UNSIGNALLED or GROUP_ENDED
            """);

    static final LuaScript RESTORE = LuaScript.of(
            """
            -- Writes back a reader that the server may have forgotten.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local owner, ttl, token_text, retention = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
            """,
            GROUP,
            STORE,
            LuaBlocks.IS_HELD_BY,
            LuaBlocks.COMPANION,
            LuaBlocks.HOLDER,
            Restorer.REQUIRE_NO_LATER_GRANT,
            """
            write_nothing() -- after this first write, a full server accepts the others
            if field and not (is_same_grant and group) then
              redis.call('hdel', lock_key, field)
            end
            """,
            ReaderGroups.RESTORE,
            "return RESTORED\n");

    static final LuaScript HOLD_BACK = LuaScript.of(
            """
            -- Holds back new readers for ttl ms, if a group holds the lock. The first argument and the reply are not used.
            -- Uses only commands that a plain lock uses.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local ttl = ARGV[2]
            """,
            LuaBlocks.KIND,
            LuaBlocks.IS_HELD_BY,
            LuaBlocks.WRITE_NOTHING,
            LuaBlocks.COMPANION,
            LuaBlocks.IS_GROUP,
            "write_nothing()",
            block("if is_group then", ReaderGroups.HOLD_BACK),
            "return 0\n");

    private ReadScripts() {}
}
