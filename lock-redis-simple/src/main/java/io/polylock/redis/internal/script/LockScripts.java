// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import static io.polylock.redissupport.internal.LuaScript.block;

import io.polylock.redissupport.internal.LuaReplies;
import io.polylock.redissupport.internal.master.Restorer;

/**
 * The lock scripts. The directory {@code lua} of this module shows each of them whole. Durations are in milliseconds.
 *
 * <p>Each script is one request, and checks everything before its first write, so that an error leaves
 * nothing half done. Replies contain large numbers as text, because Redis truncates the doubles of Lua. A script defines few
 * functions, and some only where it needs them, because Redis creates them again in each run. A computed TTL is passed as text,
 * because Redis 7.2.4 writes a round number with an exponent and then refuses it.
 *
 * <p><b>Companion key.</b> The string {@code token owner label}: the fencing token of the last grant, the first eight digits of its
 * owner token, and its label. It outlasts the lease, and the time that the token stands for, by the retention. A renewal adds a
 * slack, so that most renewals write only the lock. A lease that ends early by more than the slack shortens it.
 *
 * <p><b>Waiting list.</b> The channels of the backends that wait for the lock. It is changed last and by {@code pcall}, because a
 * missing permission or a foreign value at its key must not change the reply about the lock. It expires with the lock, but not
 * before 10 s; a waiting backend sends a request more often than that, so that only entries of closed backends expire. Its key is
 * always the last one. It may be left out while a cluster moves the keys of the lock; then the list is neither changed nor
 * signalled.
 */
public final class LockScripts {

    public static final Script ACQUIRE = Script.of(
                    """
            -- Acquires a lock. Returns the fencing token as text, or else a number: the holder's remaining TTL in ms,
            -- NO_TIME for a group of readers, or FOREIGN_HOLDER minus the TTL for a holder of another program.
            -- FOREIGN_COMPANION and TOKENS_USED_UP refuse the request.
            -- The waiting list, the channel and the command that adds it are present only if the caller waits.
            local lock_key, companion_key, waiting_key = KEYS[1], KEYS[2], KEYS[3]
            """,
                    LuaBlocks.RETENTION,
                    "local owner, ttl, label, channel, push = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]\n",
                    LuaReplies.CONTENTION,
                    LuaReplies.REFUSALS,
                    LuaBlocks.READ,
                    "local held = read(lock_key)",
                    block(
                            "if held and held ~= owner then",
                            LuaBlocks.GROUP_ID,
                            LuaBlocks.ADD_WAITER,
                            """
            read(lock_key, 'getex')
            local left = redis.call('pttl', lock_key)
            if channel then
              add_waiter(channel, push)
            end
            if string.find(held, GROUP_ID) then
              return NO_TIME
            end
            """,
                            LuaBlocks.HOLDER_REPLY,
                            "return reply"),
                    LuaBlocks.NEXT_TOKEN,
                    LuaBlocks.GRANT,
                    "return token_text\n")
            .withLeaseReply(byte[].class::isInstance);

    public static final Script HAND_OVER = Script.of(
                    """
            -- Passes a lock from the giver to a new owner.
            -- Returns the fencing token as text, the remaining TTL in ms of another holder, or NO_TIME if the lock is free.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local owner, ttl, label, giver = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
            """,
                    LuaBlocks.RETENTION,
                    LuaReplies.CONTENTION,
                    LuaReplies.REFUSALS,
                    LuaBlocks.READ,
                    """
            local held = read(lock_key)
            if not held then
              read(lock_key, 'getex')
              return NO_TIME
            end
            if held ~= owner and held ~= giver then
              read(lock_key, 'getex')
              return redis.call('pttl', lock_key)
            end
            """,
                    LuaBlocks.NEXT_TOKEN,
                    LuaBlocks.GRANT,
                    "return token_text\n")
            .withLeaseReply(byte[].class::isInstance);

    public static final Script RENEW = Script.of(
                    """
            -- Renews one or more locks, all or none. Returns HELD, or the state of the first lock that is not held.
            -- KEYS: the lock and the companion of each lease. ARGV: the owner of each lease, the TTL and the retention in ms.
            """,
                    LuaBlocks.RETENTION,
                    "local ttl = ARGV[#ARGV]",
                    LuaReplies.OWNERSHIP,
                    LuaBlocks.SLACK,
                    LuaBlocks.READ,
                    """
            for i = 1, #KEYS / 2 do
              local lock_key, owner = KEYS[2 * i - 1], ARGV[i]
              local held = read(lock_key, 'getex')
              if held ~= owner then
                return held and OTHER_OWNER or ABSENT
              end
            end
            """,
                    LuaBlocks.EXTEND_COMPANIONS,
                    """
            -- Never shortens an expiry. Writes even if the lock lasts long enough, because that expiry may not have reached a replica,
            -- and WAIT covers only the writes of its own connection.
            for i = 1, #KEYS, 2 do
              local lock_key = KEYS[i]
              local left = redis.call('pttl', lock_key)
              redis.call('pexpire', lock_key, left > ttl_number and string.format('%.0f', left) or ttl)
            end
            return HELD
            """)
            .withLeaseReply(reply -> reply.equals(1L));

    public static final Script RELEASE = Script.of(
            """
            -- Releases a lock and signals one waiting backend. Returns the signalled channel, or one of the codes below.
            -- Only the first key is required. The caller's own channel is present if it waits for the lock too.
            local lock_key, companion_key, waiting_key = KEYS[1], KEYS[2], KEYS[3]
            """,
            LuaBlocks.RETENTION,
            "local owner, own_channel = ARGV[1], ARGV[2]\n",
            LuaBlocks.RELEASE_REPLIES,
            LuaBlocks.READ,
            """
            if read(lock_key) ~= owner then
              return read(lock_key, 'getex') and OTHER_OWNER or ABSENT
            end
            """,
            LuaBlocks.DELETE,
            LuaBlocks.SIGNAL,
            LuaBlocks.SIGNAL_RELEASE,
            "return reply\n");

    static final Script RESTORE = Script.of(
            """
            -- Writes back a lease that the server may have forgotten, with its token and its remaining time.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local owner, ttl, token_text, label = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
            """,
            LuaBlocks.RETENTION,
            LuaBlocks.READ,
            LuaBlocks.COMPANION,
            """
            local held = read(lock_key, 'getex') -- after this first write, a full server accepts SET
            local holder = held and string.sub(held, 1, 8)
            """,
            Restorer.REQUIRE_NO_LATER_GRANT,
            """
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            local left = string.format('%.0f', math.max(ttl, held == owner and redis.call('pttl', lock_key) or 0))
            """,
            LuaBlocks.WRITE_COMPANION,
            """
            redis.call('set', lock_key, owner, 'px', left)
            return RESTORED
            """);

    static final Script NOTHING = Script.of("""
            -- Changes nothing, and fails unless the server accepts writes. A holder sends it to find out who the master is.
            """, LuaBlocks.WRITE_NOTHING, "return 0\n");

    public static final Script ADD_WAITER = Script.of("""
            -- Adds a backend to the waiting list, and says whether the lock is free. Does not use the second key, the companion.
            local lock_key, waiting_key = KEYS[1], KEYS[3]
            local own_channel = ARGV[1]
            local TAKEN, FREE, FOREIGN_WAITING_LIST = 0, 1, -13
            """, LuaBlocks.READ, LuaBlocks.ADD_WAITER, """
            local failure = add_waiter(own_channel, 'rpush')
            if failure then
              return string.find(failure.err, 'WRONGTYPE', 1, true) and FOREIGN_WAITING_LIST or failure
            end
            return read(lock_key) and TAKEN or FREE
            """);

    public static final Script PASS_ON = Script.of("""
            -- Signals the next waiting backend if the lock is free, because the last one no longer needs it or does not respond.
            local lock_key, waiting_key = KEYS[1], KEYS[2]
            local NOT_SIGNALLED, SIGNALLED = 0, 1
            """, LuaBlocks.READ, LuaBlocks.SIGNAL, """
            if read(lock_key) then
              return NOT_SIGNALLED
            end
            local _, signalled = signal(waiting_key)
            return signalled and SIGNALLED or NOT_SIGNALLED
            """);

    public static final Script PROBE_CHANNEL = Script.of("""
            -- Publishes an empty message, unless the server is a replica. Returns the number of subscribers.
            local any_key, channel = KEYS[1], ARGV[1]
            """, LuaBlocks.READ, """
            read(any_key, 'getex')
            return redis.call('publish', channel, '')
            """);

    private static final String READ_HOLDER = """
            read(lock_key, 'getex')
            local kind = redis.call('type', lock_key).ok
            if kind == 'none' then
              return false
            end
            local held = kind == 'string' and redis.call('get', lock_key)
            local found = {kind, held, redis.call('pttl', lock_key), read(companion_key), {unpack(redis.pcall('time'))}}
            """;

    public static final Script INSPECT = Script.of("""
            -- Returns {type, value, remaining TTL in ms, companion, time}, or nil if the lock is free.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            """, LuaBlocks.READ, READ_HOLDER, "return found\n");

    public static final Script REVOKE = Script.of(
            """
            -- Deletes a lock whose owner begins with a prefix, which may be empty. Leaves keys of other types alone.
            -- Returns the same as inspect.lua, and nil also for another owner.
            local lock_key, companion_key, waiting_key = KEYS[1], KEYS[2], KEYS[3]
            local owner_prefix = ARGV[1]
            """,
            LuaBlocks.RETENTION,
            LuaBlocks.GROUP_ID,
            LuaBlocks.READ,
            READ_HOLDER,
            """
            if kind ~= 'string' then
              return found
            end
            if string.sub(held, 1, #owner_prefix) ~= owner_prefix then
              return false
            end
            """,
            LuaBlocks.DELETE,
            LuaBlocks.SIGNAL_ALL,
            """
            if string.find(held, GROUP_ID) then
              signal_all(waiting_key)
            else
              signal(waiting_key)
            end
            return found
            """);

    public static final Script COMPANIONS = Script.of("""
            -- Returns the values of several companions, in the order of their keys, and then the time.
            local companion_keys = KEYS
            """, LuaBlocks.READ, """
            local companions = {}
            for i, key in ipairs(companion_keys) do
              companions[i] = read(key)
            end
            companions[#companion_keys + 1] = {unpack(redis.pcall('time'))}
            return companions
            """);

    private LockScripts() {}
}
