// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

/**
 * The Lua text of the lock scripts. Each script is one request, and checks everything before its first write, so that an error leaves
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

    /**
     * A function that reads a key. It returns its second argument for a key of another type, and raises any other error again.
     *
     * <p>Before a script replies without a write, it reads the lock by GETEX. Redis treats GETEX as a write, so a replica rejects
     * the script instead of replying from outdated data. It comes last, because Redis checks its memory limit only before the
     * first write of a script.
     */
    static final String READ =
            """
            local function read(key, foreign, command)
              local value = redis.pcall(command or 'get', key)
              if type(value) ~= 'table' then
                return value
              end
              if string.find(value.err, 'WRONGTYPE', 1, true) then
                return foreign
              end
              return redis.call(command or 'get', key)
            end
            """;

    /** The Lua pattern for the value of a lock that readers hold. It captures the id of their group. */
    static final String GROUP_ID = "'^(%x+) shared %x+=%d'";

    /** The reply for an exclusive holder with the TTL {@code left}. It is foreign unless the companion key names it. */
    static final String HOLDER_REPLY =
            "(string.match(read(KEYS[2], '') or '', '^%d+ (%x+) ') == string.sub(held, 1, 8) and left or -1000 - left)";

    /** Computes the fencing token of a grant, without a write. Needs {@code held}, the value of the lock key. */
    static final String NEXT_TOKEN =
            """
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            local token, left = now, ARGV[2]
            local companion = read(KEYS[2], '')
            if companion then
              token = tonumber(string.match(companion, '^(%d+) %x+ '))
              if not token then
                return -10
              end
              if held ~= ARGV[1] then
                token = math.max(token + 1, now)
              end
            end
            if held == ARGV[1] then
              left = string.format('%.0f', math.max(left, redis.call('pttl', KEYS[1])))
            end
            if token >= 9007199254740992 then
              return -11
            end
            """;

    /** Takes the retention in ms from the end of ARGV. It follows the arguments that the comment of a script lists. */
    static final String RETENTION = "local retention = tonumber(table.remove(ARGV))";

    /** The slack in ms: a sixth of the retention, and at most ten minutes. */
    static final String SLACK = "local slack = math.min(retention / 6, 600000)\n";

    /** Writes the companion key. Needs the token as text in {@code token_text}. */
    static final String WRITE_COMPANION =
            """
            local companion_ttl = math.max(left, math.ceil((token - now) / 1000)) + retention
            redis.call('set', KEYS[2], token_text .. ' ' .. string.sub(ARGV[1], 1, 8) .. ' ' .. ARGV[3], 'px', string.format('%.0f', companion_ttl))
            """;

    /** Writes the grant. The companion key comes first, so that a refusal of the second write only leaves a gap in the tokens. */
    static final String GRANT = "local token_text = string.format('%.0f', token)\n"
            + WRITE_COMPANION
            + "redis.call('set', KEYS[1], ARGV[1], 'px', left)\n";

    /** Adds a channel to the waiting list by RPUSH or LPUSH, unless it is there. Returns false, or the error of Redis. */
    static final String ADD_TO_WAITING_LIST =
            """
            local function add_waiter(channel, push)
              local waiting = redis.pcall('lrange', KEYS[3], 0, -1)
              if waiting.err then
                return waiting
              end
              local is_listed = false
              for _, each in ipairs(waiting) do
                is_listed = is_listed or each == channel
              end
              if not is_listed then
                local pushed = redis.pcall(push, KEYS[3], channel)
                if type(pushed) ~= 'number' then
                  return pushed
                end
              end
              redis.pcall('pexpire', KEYS[3], string.format('%.0f', math.max(10000, redis.call('pttl', KEYS[1]))))
              return false
            end
            """;

    /**
     * Publishes the release to the first channel of the waiting list that has a subscriber, and removes the channels up to it. A
     * channel with a brace is sharded. Returns whether a missing permission prevented the message, and the channel
     * of the list that has received it, if any.
     *
     * <p>{@code own} is the channel of the releasing backend if it waits for the lock too. It gets the message only if no other
     * backend does, and moves to the end of the list, so that backends take turns.
     */
    static final String SIGNAL =
            """
            local function signal(list, own)
              if own then
                redis.pcall('lrem', list, 1, own)
              end
              local first = redis.pcall('lpop', list)
              if type(first) == 'table' or not (first or own) then
                return false
              end
              local function publish(channel)
                local sharded = string.find(channel, '{', 1, true)
                return redis.pcall(sharded and 'spublish' or 'publish', channel, KEYS[1])
              end
              local forbidden = false
              while type(first) == 'string' do
                local receivers = publish(first)
                forbidden = type(receivers) == 'table'
                if receivers ~= 0 then
                  break
                end
                first = redis.pcall('lpop', list)
              end
              if own then
                if type(first) ~= 'string' then
                  publish(own)
                end
                redis.pcall('rpush', list, own)
              elseif type(first) ~= 'string' then
                return forbidden
              end
              redis.pcall('pexpire', list, 10000)
              return forbidden, not forbidden and type(first) == 'string' and first
            end
            """;

    /**
     * Publishes to all channels of the waiting list, and leaves the list as it is. A user who may not read the list signals the first
     * channel. Needs {@link #SIGNAL}, and returns the same.
     */
    static final String SIGNAL_ALL =
            """
            local function signal_all(list)
              local waiting = redis.pcall('lrange', list, 0, -1)
              if waiting.err then
                return signal(list)
              end
              local forbidden = false
              for _, channel in ipairs(waiting) do
                local sharded = string.find(channel, '{', 1, true)
                forbidden = type(redis.pcall(sharded and 'spublish' or 'publish', channel, KEYS[1])) == 'table' or forbidden
              end
              return forbidden
            end
            """;

    /*
     * Acquires a lock.
     * KEYS: 1 lock, 2 companion; if this backend waits for the lock, also 3 waiting list.
     * ARGV: 1 owner token, 2 TTL in ms, 3 label; if this backend waits, also 4 its channel, 5 command that adds it to the list.
     * Returns the fencing token as text, or the remaining TTL of the holder in ms as a number; -1 for a group of readers, and
     * -1000 minus that TTL for a holder of another program.
     */
    public static final Script ACQUIRE = Script.of(
                    RETENTION,
                    READ,
                    ADD_TO_WAITING_LIST,
                    """
            local held = read(KEYS[1], '')
            if held and held ~= ARGV[1] then
              read(KEYS[1], '', 'getex')
              local left = redis.call('pttl', KEYS[1])
              if ARGV[4] then
                add_waiter(ARGV[4], ARGV[5])
              end
              return string.find(held, GROUP_ID) and -1 or HOLDER_REPLY
            end
            """
                            .replace("GROUP_ID", GROUP_ID)
                            .replace("HOLDER_REPLY", HOLDER_REPLY),
                    NEXT_TOKEN,
                    GRANT,
                    "return token_text")
            .withLeaseReply(byte[].class::isInstance);

    /*
     * Replaces the owner of a held lock.
     * KEYS: 1 lock, 2 companion.
     * ARGV: 1 to 3 as in ACQUIRE, 4 owner token of the current holder.
     * Returns the same as ACQUIRE, but the remaining TTL also for a group, and -1 if the lock is free.
     */
    public static final Script HAND_OVER = Script.of(
                    RETENTION,
                    READ,
                    """
            local held = read(KEYS[1], '')
            if not held then
              read(KEYS[1], '', 'getex')
              return -1
            end
            if held ~= ARGV[1] and held ~= ARGV[4] then
              read(KEYS[1], '', 'getex')
              return redis.call('pttl', KEYS[1])
            end
            """,
                    NEXT_TOKEN,
                    GRANT,
                    "return token_text")
            .withLeaseReply(byte[].class::isInstance);

    /** Lets the companion keys outlast leases that are renewed for {@code ttl} ms, the last argument. */
    static final String EXTEND_COMPANIONS =
            """
            local ttl = tonumber(ARGV[#ARGV])
            local extended = false
            for i = 2, #KEYS, 2 do
              local companion_left = redis.call('pttl', KEYS[i])
              if companion_left >= 0 and companion_left < ttl + retention then
                extended = extended or string.format('%.0f', ttl + retention + slack)
                redis.call('pexpire', KEYS[i], extended)
              end
            end
            """;

    /*
     * Renews one or more locks: all or none. Never shortens the expiry of a key. It writes also if a lock lasts long enough, because
     * that expiry may not have reached a replica, and WAIT waits only for the writes of its own connection.
     * KEYS: lock and companion of each lease.
     * ARGV: the owner token of each lease, then the TTL in ms.
     * Returns 1 held and renewed; for the first lock that is not held, 0 absent, -1 another owner.
     */
    public static final Script RENEW = Script.of(
                    RETENTION,
                    READ,
                    SLACK,
                    """
            for i = 1, #KEYS / 2 do
              local held = read(KEYS[2 * i - 1], '', 'getex')
              if held ~= ARGV[i] then
                return held and -1 or 0
              end
            end
            """,
                    EXTEND_COMPANIONS,
                    """
            for i = 1, #KEYS, 2 do
              local left = redis.call('pttl', KEYS[i])
              redis.call('pexpire', KEYS[i], left > ttl and string.format('%.0f', left) or ARGV[#ARGV])
            end
            return 1
            """)
            .withLeaseReply(reply -> reply.equals(1L));

    /**
     * Gives the companion key the expiry of a lease that ends now, if {@code unused_ttl} is more than the slack. An error at the
     * companion key does not change the reply about the lock.
     */
    static final String SHORTEN_COMPANION =
            """
            if unused_ttl > slack and KEYS[2] then
              pcall(function()
                local token = tonumber(string.match(read(KEYS[2], '') or '', '^(%d+) %x+ '))
                if token then
                  local time = redis.call('time')
                  local ahead = math.ceil((token - time[1] * 1000000 - time[2]) / 1000)
                  redis.call('pexpire', KEYS[2], string.format('%.0f', math.max(0, ahead) + retention))
                end
              end)
            end
            """;

    /** Deletes the lock, and shortens the companion key. */
    static final String DELETE = SLACK
            + """
            local unused_ttl = redis.call('pttl', KEYS[1])
            redis.call('del', KEYS[1])
            """
            + SHORTEN_COMPANION;

    /*
     * Releases a lock and signals a waiting backend. Keeps the companion key.
     * KEYS: 1 lock, 2 companion, 3 waiting list. Only the first is required.
     * ARGV: 1 owner token; if this backend waits for the lock, also 2 its channel.
     * Returns 1 held and released, 2 the same but without permission to signal, 0 absent, -1 another owner; instead of 1 the
     * channel of the list that was signalled.
     */
    public static final Script RELEASE = Script.of(
            RETENTION,
            READ,
            SIGNAL,
            """
            if read(KEYS[1], '') ~= ARGV[1] then
              return read(KEYS[1], '', 'getex') and -1 or 0
            end
            """,
            DELETE,
            """
            local forbidden, signalled = signal(KEYS[3], ARGV[2])
            return signalled and string.find(signalled, '^polylock:') and signalled or forbidden and 2 or 1
            """);

    /*
     * Adds this backend to the waiting list.
     * KEYS: 1 lock, 2 companion, 3 waiting list.
     * ARGV: 1 channel of this backend.
     * Returns 0 added, 1 added and the lock is free, -13 foreign value at the key of the list.
     */
    public static final Script ADD_WAITER = Script.of(
            READ,
            ADD_TO_WAITING_LIST,
            """
            local failure = add_waiter(ARGV[1], 'rpush')
            if failure then
              return string.find(failure.err, 'WRONGTYPE', 1, true) and -13 or failure
            end
            return read(KEYS[1], '') and 0 or 1
            """);

    /*
     * Signals the next waiting backend if the lock is free, because the backend that was signalled does not need the lock any more
     * or does not respond.
     * KEYS: 1 lock, 2 waiting list.
     * Returns 1 if a backend was signalled, otherwise 0.
     */
    public static final Script PASS_ON = Script.of(
            READ,
            SIGNAL,
            """
            if read(KEYS[1], '') then
              return 0
            end
            local _, signalled = signal(KEYS[2])
            return signalled and 1 or 0
            """);

    /*
     * Publishes an empty message, unless the server is a replica.
     * KEYS: 1 any key; it is not changed.
     * ARGV: 1 channel of this backend.
     * Returns the number of subscribers.
     */
    public static final Script PROBE_CHANNEL = Script.of(
            READ,
            """
            read(KEYS[1], '', 'getex')
            return redis.call('publish', ARGV[1], '')
            """);

    /** Reads the holder of a lock, or returns from the script if the lock is free. */
    private static final String READ_HOLDER =
            """
            read(KEYS[1], '', 'getex')
            local held = redis.call('type', KEYS[1]).ok
            if held == 'none' then
              return false
            end
            local found = {held, held == 'string' and redis.call('get', KEYS[1]), redis.call('pttl', KEYS[1]), read(KEYS[2], '')}
            """;

    /*
     * Reads the holder of a lock.
     * KEYS: 1 lock, 2 companion.
     * Returns {type, value, remaining TTL in ms, companion}, or null if the lock is free.
     */
    public static final Script INSPECT = Script.of(READ, READ_HOLDER, "return found");

    /*
     * Deletes a lock, and signals a waiting backend, or all of them after a group of readers. Deletes only strings.
     * KEYS: 1 lock, 2 companion, 3 waiting list.
     * ARGV: 1 beginning of the owner token, or empty for any owner.
     * Returns the same as INSPECT, and null also for another owner.
     */
    public static final Script REVOKE = Script.of(
            RETENTION,
            READ,
            SIGNAL,
            SIGNAL_ALL,
            READ_HOLDER,
            """
            if held ~= 'string' then
              return found
            end
            if string.sub(found[2], 1, #ARGV[1]) ~= ARGV[1] then
              return false
            end
            """,
            DELETE,
            """
            if string.find(found[2], GROUP_ID) then
              signal_all(KEYS[3])
            else
              signal(KEYS[3])
            end
            return found
            """
                    .replace("GROUP_ID", GROUP_ID));

    /*
     * Reads several companion keys.
     * KEYS: companions.
     * Returns their values in the same order.
     */
    public static final Script COMPANIONS = Script.of(
            READ,
            """
            local companions = {}
            for i, key in ipairs(KEYS) do
              companions[i] = read(key, '')
            end
            return companions
            """);

    private LockScripts() {}
}
