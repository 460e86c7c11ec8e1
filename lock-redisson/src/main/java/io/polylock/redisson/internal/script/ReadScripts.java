// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.script;

import io.polylock.redissupport.internal.LuaScript;
import io.polylock.redissupport.internal.ReaderGroups;

/**
 * The Lua scripts for readers. The rules of {@link LockScripts} apply. A group is the only field of the lock, so that an {@code RLock}
 * sees an ordinary holder. The name of the field begins with the first eight digits of the owner token that started the group. Its
 * value has the entries of {@link ReaderGroups}.
 *
 * <p>ARGV: 1 owner token, 2 TTL in ms, 3 retention in ms, 4 the command that publishes (empty for none), 5 the lock's channel.
 */
public final class ReadScripts {

    /** The reply of RELEASE if the caller was the last member. */
    public static final long GROUP_ENDED = 2;

    /**
     * Reads the group, if the lock has one. It reads a free lock too, so that a user who could not release it is not granted.
     *
     * <p>The first PEXPIREAT fails before HSET could create a lock that never expires. After it, a full server accepts the HSET.
     */
    private static final String GROUP = LockScripts.LOCK
            + "local suffix = " + LockScripts.GROUP_SUFFIX + "\n"
            + """
            local group, entries = false, ''
            if (kind == 'hash' or kind == 'none') and redis.call('hlen', KEYS[1]) <= 1 then
              local field = redis.call('hkeys', KEYS[1])[1] or ''
              local value = redis.call('hget', KEYS[1], field)
              if string.sub(field, 9) == suffix and string.find(value, '=', 1, true) then
                group, entries = string.sub(field, 1, 8), value
              end
            end
            local function store(members, expiry)
              redis.call('pexpireat', KEYS[1], expiry)
              redis.call('hset', KEYS[1], group .. suffix, members)
              redis.call('pexpireat', KEYS[1], expiry)
            end
            """;

    /** Starts or joins a group. Returns the same as {@link LockScripts#ACQUIRE}. */
    static final LuaScript ACQUIRE = LuaScript.of(
            GROUP,
            ReaderGroups.MEMBERS,
            LockScripts.COMPANION,
            LockScripts.SIGNAL,
            LockScripts.HOLDER_REPLY,
            """
            local retention = ARGV[3]
            local function contended(reply)
              write_nothing()
              return reply
            end
            if kind ~= 'none' and not group then
              return contended(holder_reply())
            end
            """,
            ReaderGroups.REQUIRE_ADMISSION,
            LockScripts.COUNT_REPLICAS,
            ReaderGroups.GRANT,
            """
            if starts or id ~= group then
              signal(ARGV[4], ARGV[5])
            end
            return with_replicas(text(token))
            """);

    /** Renews a member. Returns 1, 0 and -1 as {@link LockScripts#RENEW}. */
    static final LuaScript RENEW = LuaScript.of(
            GROUP,
            ReaderGroups.OWN_ENTRY,
            """
            if not own then
              write_nothing()
              return kind == 'none' and 0 or -1
            end
            """,
            LockScripts.COUNT_REPLICAS,
            LockScripts.EXTEND_COMPANIONS,
            """
            local function replace(value, expiry)
              if expiry then
                redis.call('pexpireat', KEYS[1], expiry)
              else
                write_nothing()
              end
              redis.call('hset', KEYS[1], group .. suffix, value)
            end
            """,
            ReaderGroups.RENEW,
            "return with_replicas(1)");

    /**
     * Removes a member. Returns 1 if others remain, and 2 if the lock is free now; -2, 0 and -1 as {@link LockScripts#RELEASE}. If
     * replicas are counted, each answer is in a list with their number.
     */
    public static final LuaScript RELEASE = LuaScript.of(
            GROUP,
            ReaderGroups.MEMBERS,
            LockScripts.SIGNAL,
            LockScripts.COUNT_REPLICAS,
            """
            if not own then
              write_nothing()
              return with_replicas(kind == 'none' and 0 or -1)
            end
            local others_remain, retention = #others > 0, tonumber(ARGV[3])
            if others_remain then
              store_members()
              retention = retention + last - millis
            else
              redis.call('hdel', KEYS[1], group .. suffix)
            end
            """,
            LockScripts.SHORTEN_COMPANION,
            """
            if others_remain then
              return with_replicas(1)
            end
            return with_replicas(type(signal(ARGV[4], ARGV[5])) == 'table' and -2 or 2)
            """);

    /** Holds back new readers for ARGV[2] ms, if a group holds the lock. Uses only commands that a plain lock uses. */
    static final LuaScript HOLD_BACK = LuaScript.of(
            LockScripts.LOCK,
            LockScripts.COMPANION,
            LockScripts.IS_GROUP,
            """
            write_nothing()
            if is_group then
            """,
            ReaderGroups.HOLD_BACK,
            """
            end
            return 0
            """);

    private ReadScripts() {}
}
