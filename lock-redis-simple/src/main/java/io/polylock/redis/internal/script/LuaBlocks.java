// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.redissupport.internal.LuaReplies;

/** The complete functions and blocks that several scripts share. Each uses the names that its script has given to keys and arguments. */
final class LuaBlocks {

    static final String RETENTION =
            "local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones";

    static final String GROUP_ID =
            "local GROUP_ID = '^(%x+) shared %x+=%d' -- matches the value of a lock that readers hold\n";

    /** GETEX comes last in a script that may grant, because Redis checks its memory limit only before the first write. */
    static final String READ = """
            -- Returns false for a missing key, and '' for a key of another type.
            -- GETEX counts as a write, so a replica refuses it and cannot answer from outdated data.
            local function read(key, command)
              local value = redis.pcall(command or 'get', key)
              if type(value) ~= 'table' then
                return value
              end
              if string.find(value.err, 'WRONGTYPE', 1, true) then
                return ''
              end
              return redis.call(command or 'get', key)
            end
            """;

    /** Fails unless the server accepts writes. */
    static final String WRITE_NOTHING = """
            local written = redis.pcall('getex', KEYS[1])
            if type(written) == 'table' and not string.find(written.err, 'WRONGTYPE', 1, true) then
              redis.call('getex', KEYS[1])
            end
            """;

    /** Needs {@link #READ}. */
    static final String COMPANION = """
            local function companion()
              return read(companion_key)
            end
            """;

    /** Sets {@code reply} for the exclusive holder {@code held}, whose remaining TTL is {@code left}. */
    static final String HOLDER_REPLY = """
            -- A holder that the companion does not name belongs to another program, and will not signal its release.
            local is_known = string.match(read(companion_key) or '', '^%d+ (%x+) ') == string.sub(held, 1, 8)
            local reply = is_known and left or FOREIGN_HOLDER - left
            """;

    /** Sets {@code now}, {@code token} and the TTL {@code left}, without a write. Needs {@code held}, the value of the lock. */
    static final String NEXT_TOKEN = """
            -- The fencing token is the time in microseconds, or one more than the last token if that is larger.
            -- A repeated request keeps its token if it has got one, and does not shorten its TTL.
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            local token, left = now, ttl
            local companion = read(companion_key)
            if companion then
              local last_token, last_owner = string.match(companion, '^(%d+) (%x+) ')
              if not last_token then
                return FOREIGN_COMPANION
              end
              token = tonumber(last_token)
              if held ~= owner or last_owner ~= string.sub(owner, 1, 8) then
                token = math.max(token + 1, now)
              end
            end
            if held == owner then
              left = string.format('%.0f', math.max(left, redis.call('pttl', lock_key)))
            end
            if token >= 2 ^ 53 then
              return TOKENS_USED_UP
            end
            """;

    static final String SLACK =
            "local slack = math.min(retention / 6, 600000) -- the companion may last this much longer than needed\n";

    /** Needs the results of {@link #NEXT_TOKEN}, and {@code token_text}. */
    static final String WRITE_COMPANION = """
            local companion_ttl = string.format('%.0f', math.max(left, math.ceil((token - now) / 1000)) + retention)
            redis.call('set', companion_key, token_text .. ' ' .. string.sub(owner, 1, 8) .. ' ' .. label, 'px', companion_ttl)
            """;

    static final String GRANT = """
            -- The companion is written first, so a refusal of the second write only leaves a gap in the tokens.
            local token_text = string.format('%.0f', token)
            """ + WRITE_COMPANION + "redis.call('set', lock_key, owner, 'px', left)\n";

    /** Needs {@link #SLACK}. Sets {@code ttl_number}. */
    static final String EXTEND_COMPANIONS = """
            -- Each companion must outlast its lease by the retention. The slack saves most renewals this write.
            local ttl_number, extended = tonumber(ttl), false
            for i = 2, #KEYS, 2 do
              local companion_key = KEYS[i]
              local companion_left = redis.call('pttl', companion_key)
              if companion_left >= 0 and companion_left < ttl_number + retention then
                extended = extended or string.format('%.0f', ttl_number + retention + slack)
                redis.call('pexpire', companion_key, extended)
              end
            end
            """;

    /** With the default retention and the default TTL, no release shortens its companion, which saves three commands. */
    static final String SPARE_TTL =
            "local spare_ttl = math.min(retention / 2, 600000) -- the companion may keep this much of an unused TTL\n";

    /** Needs {@link #SPARE_TTL} and {@code unused_ttl}. */
    static final String SHORTEN_COMPANION = """
            -- A lease that ends early shortens its companion. An error there must not change the reply about the lock.
            if unused_ttl > spare_ttl and companion_key then
              pcall(function()
                local token = tonumber(string.match(read(companion_key) or '', '^(%d+) %x+ '))
                if token then
                  local time = redis.call('time')
                  local ahead = math.ceil((token - time[1] * 1000000 - time[2]) / 1000)
                  redis.call('pexpire', companion_key, string.format('%.0f', math.max(0, ahead) + retention))
                end
              end)
            end
            """;

    static final String DELETE = """
            local unused_ttl = redis.call('pttl', lock_key)
            redis.call('del', lock_key)
            """ + SPARE_TTL + SHORTEN_COMPANION;

    static final String ADD_WAITER = """
            -- Adds a channel to the waiting list by RPUSH or LPUSH, unless it is there. Returns false, or the error of Redis.
            local function add_waiter(channel, push)
              local waiting = redis.pcall('lrange', waiting_key, 0, -1)
              if waiting.err then
                return waiting
              end
              local is_listed = false
              for _, each in ipairs(waiting) do
                is_listed = is_listed or each == channel
              end
              if not is_listed then
                local pushed = redis.pcall(push, waiting_key, channel)
                if type(pushed) ~= 'number' then
                  return pushed
                end
              end
              redis.pcall('pexpire', waiting_key, string.format('%.0f', math.max(10000, redis.call('pttl', lock_key))))
              return false
            end
            """;

    static final String SIGNAL = """
            -- Publishes the release to the first channel of the list that has a subscriber, and removes the channels up to it.
            -- own is the caller's channel if it waits too. It is the last choice and moves to the end, so that backends take turns.
            -- Returns whether a missing permission prevented the message, and the channel of the list that has received it.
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
                return redis.pcall(sharded and 'spublish' or 'publish', channel, lock_key)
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

    /** Includes {@link #SIGNAL}. */
    static final String SIGNAL_ALL = SIGNAL + """

            -- Publishes to all channels, and keeps the list. Without the permission to read the list, signals only the first.
            local function signal_all(list)
              local waiting = redis.pcall('lrange', list, 0, -1)
              if waiting.err then
                return signal(list)
              end
              local forbidden = false
              for _, channel in ipairs(waiting) do
                local sharded = string.find(channel, '{', 1, true)
                forbidden = type(redis.pcall(sharded and 'spublish' or 'publish', channel, lock_key)) == 'table' or forbidden
              end
              return forbidden
            end
            """;

    static final String RELEASE_REPLIES =
            LuaReplies.OWNERSHIP + "\nlocal HELD_UNSIGNALLED = 2 -- the user may not publish\n";

    /** Signals the release of {@code lock_key}, and sets {@code reply}. Needs {@link #SIGNAL} and {@link #RELEASE_REPLIES}. */
    static final String SIGNAL_RELEASE = """
            local forbidden, signalled = signal(waiting_key, own_channel)
            local is_backend = signalled and string.find(signalled, '^polylock:')
            local reply = is_backend and signalled or forbidden and HELD_UNSIGNALLED or HELD
            """;

    private LuaBlocks() {}
}
