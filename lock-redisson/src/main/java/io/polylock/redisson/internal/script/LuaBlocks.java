// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.script;

/** The complete functions and blocks that several scripts share. Each uses the names that its script has given to keys and arguments. */
final class LuaBlocks {

    static final String KIND = "local kind = redis.call('type', lock_key).ok\n";

    /** Needs {@link #KIND}. */
    static final String IS_HELD_BY = """
            local function is_held_by(field)
              return kind == 'hash' and redis.call('hexists', lock_key, field) == 1
            end
            """;

    /** A script that may grant calls it last, because Redis checks {@code maxmemory} only before the first write. */
    static final String WRITE_NOTHING = """
            -- Deletes a field that does not exist. A replica refuses that, so it cannot answer from outdated data.
            local function write_nothing()
              local done = redis.pcall('hdel', lock_key, 'polylock\\3')
              if type(done) == 'table' and not string.find(done.err, 'WRONGTYPE', 1, true) then
                redis.call('hdel', lock_key, 'polylock\\3')
              end
            end
            """;

    /** Needs {@link #KIND}. */
    static final String REMAINING_TTL = """
            -- An object without an expiry is no lock, and the reply is then a list with its type.
            local function remaining_ttl()
              local left = redis.call('pttl', lock_key)
              return left == -1 and {kind} or left
            end
            """;

    static final String HOLDER_REPLY = REMAINING_TTL + """

            -- A hash with one field is a lease or an RLock, which both signal their release.
            local function holder_reply()
              local left, size = remaining_ttl(), kind == 'hash' and redis.pcall('hlen', lock_key)
              local signals = size == 1 or type(size) == 'table'
              return (signals or type(left) == 'table') and left or FOREIGN_HOLDER - left
            end
            """;

    static final String COMPANION = """
            -- Returns "token owner label" of the last grant, false for a missing key, and '' for a key of another type.
            local function companion()
              local value = redis.pcall('get', companion_key)
              if type(value) ~= 'table' then
                return value
              end
              return string.find(value.err, 'WRONGTYPE', 1, true) and '' or redis.call('get', companion_key)
            end
            """;

    static final String GROUP_SUFFIX =
            "local GROUP_SUFFIX = '-0000-0000-0000-000000000000:0' -- follows the id in the field of a group of readers\n";

    /** Sets {@code is_group}. Takes the id from the companion, because a user of plain locks may lack HLEN and HKEYS. */
    static final String IS_GROUP = GROUP_SUFFIX + """
            local group = string.match(companion() or '', '^%d+ (%x+) readers')
            local is_group = group and is_held_by(group .. GROUP_SUFFIX)
            """;

    /** Sets the token, and the TTLs {@code left} and {@code keep}, without a write. Needs {@code again}: whether the owner has the lock. */
    static final String NEXT_TOKEN = """
            -- The fencing token is the time in microseconds, or one more than the last token if that is larger.
            -- A repeated request keeps its token, and does not shorten its TTL.
            local time = redis.call('time')
            local token_text, left, keep = time[1] .. string.sub('00000' .. time[2], -6), ttl, ttl_plus_retention
            local now = tonumber(token_text)
            local token = now
            local value = companion()
            if value then
              token = tonumber(string.match(value, '^(%d+) %x+ '))
              if not token then
                return FOREIGN_COMPANION
              end
              token = again and token or math.max(token + 1, now)
            end
            if token >= 2 ^ 53 then
              return TOKENS_USED_UP
            end
            if again then
              left = string.format('%.0f', math.max(left, redis.call('pttl', lock_key)))
            end
            if again or token > now then
              token_text = string.format('%.0f', token)
              keep = string.format('%.0f', math.max(left, math.ceil((token - now) / 1000)) + (ttl_plus_retention - ttl))
            end
            """;

    static final String GRANT = """
            -- The companion is written first, so a refusal of a later write only leaves a gap in the tokens.
            redis.call('set', companion_key, token_text .. ' ' .. string.sub(owner, 1, 8) .. ' ' .. label, 'px', keep)
            redis.call('hset', lock_key, owner, '1')
            local expires = redis.pcall('pexpire', lock_key, left)
            if type(expires) == 'table' then
              if not again then
                redis.call('hdel', lock_key, owner) -- the lock would never end
              end
              return expires
            end
            """;

    /** Needs {@link #IS_HELD_BY} and {@code owner}. Sets {@code field} and {@code holder} as {@code Restorer} needs it. */
    static final String HOLDER = """
            -- The only field of the lock. It is empty for another object, and for a user who may not read it.
            local field = is_held_by(owner) and owner
            if not field and kind ~= 'none' then
              local fields = redis.pcall('hkeys', lock_key)
              field = #fields == 1 and fields[1] or ''
            end
            local holder = field and string.sub(field, 1, 8)
            """;

    static final String EXTEND_COMPANIONS = """
            -- Each companion must outlast its lease by the retention. It gets a little more, which saves most renewals this write.
            local keep, extended = ttl + retention, false
            for i = 2, #KEYS, 2 do
              local companion_key = KEYS[i]
              local companion_ttl = redis.call('pttl', companion_key)
              if companion_ttl >= 0 and companion_ttl < keep then
                extended = extended or string.format('%.0f', keep + math.min(retention / 6, 600000))
                redis.call('pexpire', companion_key, extended)
              end
            end
            """;

    /** The retention counts from now, or from the time that the token stands for, whichever is later. */
    static final String SHORTEN_COMPANION = """
            -- A lease that ends much earlier than its TTL shortens its companion. An error there must not change the reply about the lock.
            local companion_ttl = redis.pcall('pttl', companion_key)
            if type(companion_ttl) == 'number' and companion_ttl > retention + math.min(retention / 2, 900000) then
              pcall(function()
                local token = string.match(redis.call('get', companion_key), '^(%d+) %x+ ')
                if token then
                  local time = redis.call('time')
                  local keep = math.max(0, math.ceil((token - time[1] * 1000000 - time[2]) / 1000)) + retention
                  if keep < companion_ttl then
                    redis.call('pexpire', companion_key, string.format('%.0f', keep))
                  end
                end
              end)
            end
            """;

    static final String SIGNAL = """
            -- Publishes the release, unless the command is empty. Returns the number of receivers, or the error of Redis.
            local function signal(command, to)
              return command == '' and 0 or redis.pcall(command, to, '0')
            end
            """;

    private LuaBlocks() {}
}
