// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.script;

import static io.polylock.redissupport.internal.LuaScript.block;

import io.polylock.redissupport.internal.LuaReplies;
import io.polylock.redissupport.internal.LuaScript;
import io.polylock.redissupport.internal.ScanPage;
import io.polylock.redissupport.internal.master.Restorer;

/**
 * The Lua scripts, one for each operation. The directory {@code lua} of this module shows each of them whole.
 * They use the record of an {@code RLock}: a hash with one field, whose name is the
 * owner and whose value is the number of its holds.
 *
 * <ul>
 *   <li>A script checks everything before its first write, so that an error leaves no half of the operation.
 *   <li>Large numbers are passed as text, because Lua has only doubles, and Redis cuts them off.
 *   <li>Redis creates each function again in each run, and is slow to convert numbers to text. So the grant of a free lock and its
 *       release avoid both where they can.
 *   <li>The companion is a string: the fencing token of the last grant, the first 8 digits of the
 *       owner token, and the label, separated by spaces.
 *   <li>Durations are in milliseconds.
 * </ul>
 */
public final class LockScripts {

    /** Held, but an {@code RReadWriteLock} has taken the record too. */
    static final long TAKEN_BY_READ_WRITE_LOCK = -3;

    /** Held and released, but the user may not publish the release signal. */
    static final long HELD_UNSIGNALLED = -2;

    // replies of CHECK_CHANNEL
    public static final long CHANNEL_FORBIDDEN = 0;
    public static final long ALL_CHANNELS_PERMITTED = 2;

    static final String RELEASE_REPLIES =
            LuaReplies.OWNERSHIP + "\nlocal HELD_UNSIGNALLED = " + HELD_UNSIGNALLED + " -- the user may not publish\n";

    static final LuaScript ACQUIRE = LuaScript.of(
            """
            -- Acquires a lock. Returns the fencing token as text, or else a number: the holder's remaining TTL in ms,
            -- NO_TIME for a group of readers, or FOREIGN_HOLDER minus the TTL for a holder that will not signal its release.
            -- FOREIGN_COMPANION and TOKENS_USED_UP refuse the request.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local owner, ttl, label, ttl_plus_retention = ARGV[1], ARGV[2], ARGV[3], ARGV[4]
            """,
            LuaReplies.CONTENTION,
            LuaReplies.REFUSALS,
            LuaBlocks.COMPANION,
            LuaBlocks.KIND,
            "local again = kind == 'hash' and redis.call('hexists', lock_key, owner) == 1",
            block(
                    "if kind ~= 'none' and not again then",
                    LuaBlocks.IS_HELD_BY,
                    LuaBlocks.WRITE_NOTHING,
                    LuaBlocks.HOLDER_REPLY,
                    LuaBlocks.IS_GROUP,
                    "write_nothing()",
                    "return is_group and NO_TIME or holder_reply()"),
            LuaBlocks.NEXT_TOKEN,
            LuaBlocks.GRANT,
            "return token_text\n");

    static final LuaScript HAND_OVER = LuaScript.of(
            """
            -- Passes a lock from the giver to a new owner.
            -- Returns the fencing token as text, the remaining TTL in ms of another holder, or NO_TIME if the lock is free.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local owner, ttl, label, ttl_plus_retention, giver = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]
            """,
            LuaReplies.CONTENTION,
            LuaReplies.REFUSALS,
            LuaBlocks.KIND,
            LuaBlocks.IS_HELD_BY,
            LuaBlocks.WRITE_NOTHING,
            LuaBlocks.REMAINING_TTL,
            LuaBlocks.COMPANION,
            """
            local given, again = is_held_by(giver), is_held_by(owner)
            if not given and not again then
              write_nothing()
              return kind == 'none' and NO_TIME or remaining_ttl()
            end
            redis.call('hdel', lock_key, 'polylock\\3') -- fails now if HDEL is not permitted: the giver is deleted after the grant
            """,
            LuaBlocks.NEXT_TOKEN,
            LuaBlocks.GRANT,
            """
            if given then
              redis.call('hdel', lock_key, giver)
            end
            return token_text
            """);

    static final LuaScript RENEW = LuaScript.of(
            """
            -- Renews one or more locks, all or none. Returns HELD, or the state of the first lock that is not held.
            -- KEYS: the lock and the companion of each lease. ARGV: the owner of each lease, the TTL and the retention in ms.
            local leases = #KEYS / 2
            local ttl, retention = ARGV[leases + 1], ARGV[leases + 2]
            """,
            LuaReplies.OWNERSHIP,
            "local TAKEN_BY_READ_WRITE_LOCK = " + TAKEN_BY_READ_WRITE_LOCK
                    + " -- an RReadWriteLock has added its field 'mode'\n",
            block(
                    "for i = 1, leases do",
                    "local lock_key, owner = KEYS[2 * i - 1], ARGV[i]",
                    block(
                            "if redis.pcall('hexists', lock_key, owner) ~= 1 or redis.call('hexists', lock_key, 'mode') == 1 then",
                            LuaBlocks.KIND,
                            LuaBlocks.IS_HELD_BY,
                            LuaBlocks.WRITE_NOTHING,
                            """
            local is_own = is_held_by(owner)
            write_nothing()
            return is_own and TAKEN_BY_READ_WRITE_LOCK or kind == 'none' and ABSENT or OTHER_OWNER
            """)),
            LuaBlocks.EXTEND_COMPANIONS,
            """
            -- Never shortens an expiry. Always writes, because replicas acknowledge only what was written.
            local ttl_number = tonumber(ttl)
            for i = 1, #KEYS, 2 do
              local lock_key = KEYS[i]
              local left = redis.call('pttl', lock_key)
              redis.call('pexpire', lock_key, left > ttl_number and string.format('%.0f', left) or ttl)
            end
            return HELD
            """);

    public static final LuaScript RELEASE =
            LuaScript.of("""
            -- Releases a lock. Returns HELD plus the number of receivers of the signal, or another of the codes below.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local owner, publish, channel, retention = ARGV[1], ARGV[2], ARGV[3], tonumber(ARGV[4])
            """, RELEASE_REPLIES, """
            local freed = redis.pcall('hdel', lock_key, owner) -- Redis deletes a hash with its last field
            if type(freed) == 'table' and not string.find(freed.err, 'WRONGTYPE', 1, true) then
              return freed
            end
            """, """
            if freed ~= 1 then
              return freed == 0 and redis.call('exists', lock_key) == 0 and ABSENT or OTHER_OWNER
            end
            """, LuaBlocks.SHORTEN_COMPANION, LuaBlocks.SIGNAL, """
            local receivers = signal(publish, channel)
            return type(receivers) == 'table' and HELD_UNSIGNALLED or HELD + receivers
            """);

    static final LuaScript SHARED_RELEASES =
            LuaScript.of("""
            -- Releases several locks. Returns the reply of release.lua for each, or ABSENT if that has failed.
            -- KEYS: the lock and the companion of each. ARGV: the owner and the channel of each, the command to publish, the retention.
            local retention, publish, ABSENT = ARGV[#ARGV], ARGV[#ARGV - 1], 0
            """, block("local function release(KEYS, ARGV)", RELEASE.text()), """
            local replies = {}
            for i = 1, #KEYS, 2 do
              local has_run, reply = pcall(release, {KEYS[i], KEYS[i + 1]}, {ARGV[i], publish, ARGV[i + 1], retention})
              replies[#replies + 1] = has_run and type(reply) == 'number' and reply or ABSENT
            end
            return replies
            """);

    static final LuaScript RESTORE = LuaScript.of(
            """
            -- Writes back a lease that the server may have forgotten, with its token and its remaining time.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local owner, ttl, token_text, retention, label = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]
            """,
            LuaBlocks.KIND,
            LuaBlocks.IS_HELD_BY,
            LuaBlocks.WRITE_NOTHING,
            LuaBlocks.COMPANION,
            LuaBlocks.HOLDER,
            Restorer.REQUIRE_NO_LATER_GRANT,
            """
            write_nothing() -- after this first write, a full server accepts the others
            local again = field == owner
            if field and not again then
              redis.call('hdel', lock_key, field)
            end
            local time = redis.call('time')
            local left = string.format('%.0f', math.max(ttl, again and redis.call('pttl', lock_key) or 0))
            local keep = string.format('%.0f', math.max(left, math.ceil((token - time[1] * 1000000 - time[2]) / 1000)) + retention)
            """,
            LuaBlocks.GRANT,
            "return RESTORED\n");

    /** Fails unless the server accepts writes. */
    static final String WRITE_TO_FIRST_KEY =
            "local lock_key = KEYS[1]\n" + LuaBlocks.WRITE_NOTHING + "write_nothing()\n";

    static final LuaScript NOTHING = LuaScript.of("""
            -- Changes nothing, and fails unless the server accepts writes. A holder sends it to find out who the master is.
            """, WRITE_TO_FIRST_KEY, "return 0\n");

    private static final String FIND_HOLDER = String.join(
            "\n", LuaBlocks.GROUP_SUFFIX, LuaBlocks.WRITE_NOTHING, LuaBlocks.COMPANION, LuaBlocks.KIND, """
            write_nothing()
            if kind == 'none' then
              return false
            end
            local holder = kind == 'hash' and redis.call('hlen', lock_key) == 1 and redis.call('hkeys', lock_key)[1] or ''
            local found = {kind, holder, redis.call('pttl', lock_key), companion() or '', '', {unpack(redis.pcall('time'))}}
            if string.sub(holder, 9) == GROUP_SUFFIX then
              local entries = redis.pcall('hget', lock_key, holder)
              found[5] = type(entries) == 'string' and entries or ''
            end
            """);

    public static final LuaScript INSPECT = LuaScript.of("""
            -- Returns {type, owner, TTL in ms, companion, entries, time}, or nil if the lock is free.
            -- The owner is empty if the object is no lock. The entries are those of a group of readers, if the user may read them.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            """, FIND_HOLDER, "return found\n");

    static final LuaScript REVOKE =
            LuaScript.of("""
            -- Deletes a lock whose owner begins with a prefix, which may be empty. Deletes only a record with the form of an RLock.
            -- Returns the same as inspect.lua, and nil also for another owner.
            local lock_key, companion_key = KEYS[1], KEYS[2]
            local publish, channel, retention, owner_prefix = ARGV[1], ARGV[2], tonumber(ARGV[3]), ARGV[4]
            """, FIND_HOLDER, """
            if string.sub(holder, 1, #owner_prefix) ~= owner_prefix then
              return false
            end
            if not string.find(holder, '^%x+%-%x+%-%x+%-%x+%-%x+:%d+$') then
              return found
            end
            redis.call('del', lock_key)
            """, LuaBlocks.SHORTEN_COMPANION, LuaBlocks.SIGNAL, """
            signal(publish, channel)
            return found
            """);

    static final LuaScript SCAN = LuaScript.of(ScanPage.SCAN_KEYS);

    static final LuaScript CHECK_CHANNEL = LuaScript.of("""
            -- Says whether the user may subscribe to the channel of a lock, and to one that only a rule for all locks permits.
            -- Servers before Redis 7 cannot tell, and return ALL_PERMITTED.
            local subscribe, lock_channel, any_channel = ARGV[1], ARGV[2], ARGV[3]
            local FORBIDDEN, ONE_PERMITTED, ALL_PERMITTED = 0, 1, 2

            local function permits(channel)
              local known, permitted = pcall(redis.acl_check_cmd, subscribe, channel)
              return permitted or not known
            end
            return permits(lock_channel) and (permits(any_channel) and ALL_PERMITTED or ONE_PERMITTED) or FORBIDDEN
            """);

    private LockScripts() {}
}
