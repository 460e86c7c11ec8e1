// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.script;

import io.polylock.redissupport.internal.LuaScript;
import io.polylock.redissupport.internal.ScanPage;

/**
 * The Lua scripts, one for each operation. They use the record of an {@code RLock}: a hash with one field, whose name is the
 * owner and whose value is the number of its holds.
 *
 * <ul>
 *   <li>A script checks everything before its first write, so that an error leaves no half of the operation.
 *   <li>Large numbers are passed as text, because Lua has only doubles, and Redis cuts them off.
 *   <li>Redis creates each function again in each run, and is slow to convert numbers to text. So the grant of a free lock and its
 *       release avoid both where they can.
 *   <li>KEYS: 1 lock, 2 companion. The companion is a string: the fencing token of the last grant, the first 8 digits of the
 *       owner token, and the label, separated by spaces.
 *   <li>ARGV: what the comment of a script lists, and then {@link #WITH_REPLICAS} if the reply is to contain their number.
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

    /** The last argument of a script that is to count the replicas. */
    static final String WITH_REPLICAS = "with replicas";

    /** In place of {@link #WITH_REPLICAS}: the script only checks that the server is no writable replica. */
    static final String ON_MASTER = "on master";

    private static final String KIND = "local kind = redis.call('type', KEYS[1]).ok\n";

    /**
     * Functions that read the lock. A script that changes nothing calls {@code write_nothing} before it returns. It deletes a
     * field that does not exist, which a replica refuses, so that no script answers from the outdated data of a replica. It
     * must not come earlier, because Redis checks {@code maxmemory} only before the first write of a script.
     */
    private static final String LOCK_FUNCTIONS =
            """
            local function is_held_by(owner)
              return kind == 'hash' and redis.call('hexists', KEYS[1], owner) == 1
            end
            local function write_nothing()
              local done = redis.pcall('hdel', KEYS[1], 'polylock\\3')
              if type(done) == 'table' and not string.find(done.err, 'WRONGTYPE', 1, true) then
                redis.call('hdel', KEYS[1], 'polylock\\3')
              end
            end
            local function remaining_ttl()
              local left = redis.call('pttl', KEYS[1])
              return left == -1 and {kind} or left -- a lock always expires
            end
            local function text(number)
              return string.format('%.0f', number)
            end
            """;

    /** Sets {@code kind} to the type of the lock's key, and defines the functions that read the lock. */
    static final String LOCK = KIND + LOCK_FUNCTIONS;

    /** A function that reads the companion. Returns an empty text for a foreign value. */
    static final String COMPANION =
            """
            local function companion()
              local value = redis.pcall('get', KEYS[2])
              if type(value) ~= 'table' then
                return value
              end
              return string.find(value.err, 'WRONGTYPE', 1, true) and '' or redis.call('get', KEYS[2])
            end
            """;

    /** The Lua text that follows the id of a group of readers in the name of its field. */
    static final String GROUP_SUFFIX = "'-0000-0000-0000-000000000000:0'";

    /** A function that gives the reply for an exclusive holder. A hash with one field is a lease or an RLock, which both signal their release. */
    static final String HOLDER_REPLY =
            """
            local function holder_reply()
              local left, size = remaining_ttl(), kind == 'hash' and redis.pcall('hlen', KEYS[1])
              local signals = size == 1 or type(size) == 'table'
              return (signals or type(left) == 'table') and left or -1000 - left
            end
            """;

    /** Sets {@code is_group}. Takes the id from the companion, because a user of plain locks may lack HLEN and HKEYS. */
    static final String IS_GROUP = "local group = string.match(companion() or '', '^%d+ (%x+) readers')\n"
            + "local is_group = group and is_held_by(group .. " + GROUP_SUFFIX + ")";

    /**
     * Computes the fencing token of a grant, and the TTLs of the lock and the companion as text. Writes nothing. Needs {@code again}:
     * whether the owner holds the lock already.
     */
    private static final String NEXT_TOKEN =
            """
            local time = redis.call('time')
            local token_text, left, keep = time[1] .. string.sub('00000' .. time[2], -6), ARGV[2], ARGV[4]
            local now = tonumber(token_text)
            local token = now
            local value = companion()
            if value then
              token = tonumber(string.match(value, '^(%d+) %x+ '))
              if not token then
                return -10
              end
              token = again and token or math.max(token + 1, now)
            end
            if token >= 9007199254740992 then
              return -11
            end
            if again then
              left = string.format('%.0f', math.max(left, redis.call('pttl', KEYS[1])))
            end
            if again or token > now then
              token_text = string.format('%.0f', token)
              keep = string.format('%.0f', math.max(left, math.ceil((token - now) / 1000)) + (ARGV[4] - ARGV[2]))
            end
            """;

    /**
     * Stores the grant. The fencing token comes first: if a later write is refused, there is only a gap in the tokens. If the
     * expiry is refused, the lock is deleted again, because it would never end.
     */
    private static final String GRANT =
            """
            redis.call('set', KEYS[2], token_text .. ' ' .. string.sub(ARGV[1], 1, 8) .. ' ' .. ARGV[3], 'px', keep)
            redis.call('hset', KEYS[1], ARGV[1], '1')
            local expires = redis.pcall('pexpire', KEYS[1], left)
            if type(expires) == 'table' then
              if not again then
                redis.call('hdel', KEYS[1], ARGV[1])
              end
              return expires
            end
            """;

    /**
     * Counts the replicas if the backend wants it, and defines a function that adds their number to the reply. A grant or renewal
     * reads the number before its first write. It is negative if the server does not permit INFO. Fails on a writable replica.
     */
    static final String COUNT_REPLICAS =
            """
            local replicas = false
            if ARGV[#ARGV] == 'WITH_REPLICAS' or ARGV[#ARGV] == 'ON_MASTER' then
              local facts = redis.pcall('info', 'replication')
              facts = type(facts) == 'string' and facts or ''
              if string.find(facts, 'slave_read_only:0', 1, true) then
                return redis.error_reply('READONLY for locks: this replica accepts writes, but its master does not get them')
              end
              replicas = ARGV[#ARGV] == 'WITH_REPLICAS' and (tonumber(string.match(facts, 'connected_slaves:(%d+)')) or -1)
            end
            local function with_replicas(answer)
              return replicas and {answer, replicas} or answer
            end
            """
                    .replace("WITH_REPLICAS", WITH_REPLICAS)
                    .replace("ON_MASTER", ON_MASTER);

    /**
     * ARGV: 1 owner, 2 TTL in ms, 3 label, 4 the TTL plus the retention in ms. Returns the fencing token as text.
     * If another owner holds the lock, the remaining TTL in ms as a number, or -1 for a group of readers. If the object at the
     * key does not expire and so is no lock, a list with its type. If replicas are counted, the token is in a list with their number.
     */
    static final LuaScript ACQUIRE = LuaScript.of(
            KIND,
            COMPANION,
            "local again = false",
            "if kind ~= 'none' then",
            LOCK_FUNCTIONS,
            "again = is_held_by(ARGV[1])",
            "if not again then",
            IS_GROUP,
            HOLDER_REPLY,
            """
                write_nothing()
                return is_group and -1 or holder_reply()
              end
            end
            """,
            NEXT_TOKEN,
            COUNT_REPLICAS,
            GRANT,
            "return with_replicas(token_text)");

    /**
     * ARGV: 1 to 4 as in ACQUIRE, 5 the giver.
     * Returns the same as ACQUIRE, but the remaining TTL also for a group, and -1 if the lock is free.
     */
    static final LuaScript HAND_OVER = LuaScript.of(
            LOCK,
            COMPANION,
            """
            local given, again = is_held_by(ARGV[5]), is_held_by(ARGV[1])
            if not given and not again then
              write_nothing()
              return kind == 'none' and -1 or remaining_ttl()
            end
            redis.call('hdel', KEYS[1], 'polylock\\3') -- fails now if HDEL is not permitted: the giver is deleted after the grant
            """,
            NEXT_TOKEN,
            COUNT_REPLICAS,
            GRANT,
            """
            if given then
              redis.call('hdel', KEYS[1], ARGV[5])
            end
            return with_replicas(token_text)
            """);

    /**
     * Lets the companions outlast leases of {@code ttl} ms by the retention. Extends them by a sixth of the retention more than
     * needed, at most ten minutes, so that most renewals write only the lock. Reads the arguments of {@link #RENEW}.
     */
    static final String EXTEND_COMPANIONS =
            """
            local ttl_text, retention = ARGV[#KEYS / 2 + 1], ARGV[#KEYS / 2 + 2]
            local ttl, keep, extended = tonumber(ttl_text), ttl_text + retention, false
            for i = 2, #KEYS, 2 do
              local companion_ttl = redis.call('pttl', KEYS[i])
              if companion_ttl >= 0 and companion_ttl < keep then
                extended = extended or string.format('%.0f', keep + math.min(retention / 6, 600000))
                redis.call('pexpire', KEYS[i], extended)
              end
            end
            """;

    /**
     * Renews one or more leases: all or none. KEYS: lock and companion of each. ARGV: the owner of each, then the TTL and the retention
     * in ms. Returns 1 if they are renewed. Otherwise it describes the first that is not held: 0 if there
     * is no lock, -1 if it has another owner, and -3 if an RReadWriteLock has taken it too. Never shortens the expiry of a key.
     * If replicas are counted, the 1 is in a list with their number.
     */
    static final LuaScript RENEW = LuaScript.of(
            """
            for i = 1, #KEYS / 2 do
              local lock = KEYS[2 * i - 1]
              if redis.pcall('hexists', lock, ARGV[i]) ~= 1 or redis.call('hexists', lock, 'mode') == 1 then
                local KEYS = {lock}
            """,
            LOCK,
            """
                local is_own = is_held_by(ARGV[i])
                write_nothing()
                return is_own and -3 or kind == 'none' and 0 or -1
              end
            end
            """,
            COUNT_REPLICAS,
            EXTEND_COMPANIONS,
            """
            for i = 1, #KEYS, 2 do
              local left = redis.call('pttl', KEYS[i])
              if left < ttl or replicas then -- a replica acknowledges only what was written
                redis.call('pexpire', KEYS[i], left > ttl and string.format('%.0f', left) or ttl_text)
              end
            end
            return with_replicas(1)
            """);

    /** A function that publishes the release. Returns the number of receivers, or the error if the user may not publish. */
    static final String SIGNAL =
            """
            local function signal(command, channel)
              return command == '' and 0 or redis.pcall(command, channel, '0')
            end
            """;

    /**
     * For a lease that has ended early. Lets the companion expire when {@code retention} ms have passed, counted from now
     * or from the time that its token stands for, whichever is later. Tolerates a quarter of the retention more, at most 15
     * minutes, so that the release of a short lease writes only the lock. The lease has ended already, so an error must not fail the
     * script.
     */
    static final String SHORTEN_COMPANION =
            """
            local companion_ttl = redis.pcall('pttl', KEYS[2])
            if type(companion_ttl) == 'number' and companion_ttl > retention + math.min(retention / 4, 900000) then
              pcall(function()
                local token = string.match(redis.call('get', KEYS[2]), '^(%d+) %x+ ')
                if token then
                  local time = redis.call('time')
                  local keep = math.max(0, math.ceil((token - time[1] * 1000000 - time[2]) / 1000)) + retention
                  if keep < companion_ttl then
                    redis.call('pexpire', KEYS[2], string.format('%.0f', keep))
                  end
                end
              end)
            end
            """;

    /**
     * ARGV: 1 owner, 2 the command that publishes (empty for none), 3 the lock's channel, 4 retention in ms. Returns 1 plus the
     * number of receivers of the signal if the lock is released, -2 if it is released but the user may not publish, 0 if there is
     * no lock, and -1 if it has another owner. If replicas are counted, each answer is in a list with their number. Redis deletes a hash
     * with its last field.
     */
    public static final LuaScript RELEASE = LuaScript.of(
            SIGNAL,
            """
            local freed = redis.pcall('hdel', KEYS[1], ARGV[1])
            if type(freed) == 'table' and not string.find(freed.err, 'WRONGTYPE', 1, true) then
              return freed
            end
            """,
            COUNT_REPLICAS,
            """
            if freed ~= 1 then
              return with_replicas(freed == 0 and -redis.call('exists', KEYS[1]) or -1)
            end
            local retention = tonumber(ARGV[4])
            """,
            SHORTEN_COMPANION,
            """
            local receivers = signal(ARGV[2], ARGV[3])
            return with_replicas(type(receivers) == 'table' and -2 or 1 + receivers)
            """);

    private static final String FIND_HOLDER =
            """
            write_nothing()
            if kind == 'none' then
              return false
            end
            local fields = kind == 'hash' and redis.call('hlen', KEYS[1]) == 1 and redis.call('hkeys', KEYS[1]) or {}
            local found = {kind, fields[1] or '', redis.call('pttl', KEYS[1]), companion() or '', ''}
            if string.sub(found[2], 9) == GROUP_SUFFIX then
              local entries = redis.pcall('hget', KEYS[1], found[2])
              found[5] = type(entries) == 'string' and entries or ''
            end
            """
                    .replace("GROUP_SUFFIX", GROUP_SUFFIX);

    /**
     * Returns {type, owner, TTL in ms, companion, entries}, or nothing if the key does not exist. The owner is empty if the object is
     * no lock. The entries are those of a group of readers, if the user may read them.
     */
    public static final LuaScript INSPECT = LuaScript.of(LOCK, COMPANION, FIND_HOLDER, "return found");

    /**
     * ARGV: 1 the command that publishes (empty for none), 2 the lock's channel, 3 retention in ms, 4 the beginning of the owner.
     * Returns the same as INSPECT, and nothing also for another owner. Deletes only a record that has the form of an {@code RLock}.
     */
    static final LuaScript REVOKE = LuaScript.of(
            LOCK,
            COMPANION,
            SIGNAL,
            FIND_HOLDER,
            """
            if string.sub(found[2], 1, #ARGV[4]) ~= ARGV[4] then
              return false
            end
            if not string.find(found[2], '^%x+%-%x+%-%x+%-%x+%-%x+:%d+$') then
              return found
            end
            redis.call('del', KEYS[1])
            local retention = tonumber(ARGV[3])
            """,
            SHORTEN_COMPANION,
            """
            signal(ARGV[1], ARGV[2])
            return found
            """);

    static final LuaScript SCAN = LuaScript.of(ScanPage.SCAN_KEYS);

    /**
     * ARGV: 1 the command that subscribes, 2 the lock's channel, 3 a channel that only a rule for all locks permits. Returns 0 if
     * the user may not subscribe to the first channel, 1 if only to that, and 2 if to both. Servers before Redis 7 cannot tell,
     * and return 2.
     */
    static final LuaScript CHECK_CHANNEL = LuaScript.of(
            """
            local function permits(channel)
              local known, permitted = pcall(redis.acl_check_cmd, ARGV[1], channel)
              return permitted or not known
            end
            return permits(ARGV[2]) and (permits(ARGV[3]) and 2 or 1) or 0
            """);

    private LockScripts() {}
}
