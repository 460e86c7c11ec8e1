// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import static io.polylock.redissupport.internal.LuaScript.block;

import io.polylock.redissupport.internal.LuaReplies;

/**
 * The scripts that the requests of one round trip share. They serve the plain case, and pass each other request on to its own script in
 * {@link LockScripts}.
 *
 * <p>They write only for a lock that they find with its owner. A sharding proxy sends a script to the server of its first key, where a
 * script that took locks would grant those of other servers a second time.
 *
 * <p>Both return the number of requests, their usual reply, and then the position and the reply of each exception. A reply of nil passes
 * the request on.
 */
final class SharedScripts {

    /** Needs {@code replies}. */
    private static final String HELPERS = """
            -- An ACL or the server may lack MGET and EXISTS. Redis 7 answers this question without an entry in its ACL LOG.
            local function may(command)
              local is_known, is_permitted = pcall(redis.acl_check_cmd, command, KEYS[1])
              return is_known and is_permitted
            end

            -- Returns the values of the first keys, with false for a missing key and for one of another type.
            local function read_first(number)
              if may('mget') then
                return redis.call('mget', unpack(KEYS, 1, number))
              end
              local values = {}
              for i = 1, number do
                local value = redis.pcall('get', KEYS[i])
                values[i] = type(value) == 'string' and value
              end
              return values
            end

            local function answer(position, reply)
              replies[#replies + 1] = position
              replies[#replies + 1] = reply
            end
            """;

    static final Script TOKENS = Script.of(
            """
            -- Gives fencing tokens to locks for which a SET NX has just been sent. The replies are those of acquire.lua.
            -- KEYS: the locks, then their companions. ARGV: the owners, the label, and the TTL of a companion.
            local count = #KEYS / 2
            local label, companion_ttl = ' ' .. ARGV[count + 1], ARGV[count + 2]
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            local token = string.format('%.0f', now)
            local replies = {count, token}
            """,
            LuaReplies.CONTENTION,
            LuaBlocks.GROUP_ID,
            LuaBlocks.READ,
            HELPERS,
            """
            -- Returns whether the time is the next token. A companion that names this owner belongs to an earlier copy of the request.
            local function is_next(companion, owner_digits)
              local last_token, last_owner = string.match(companion, '^(%d+) (%x+) ')
              return last_token and tonumber(last_token) < now and last_owner ~= owner_digits
            end

            local values = read_first(#KEYS)""",
            block(
                    "for i = 1, count do",
                    """
            local held, companion_key, companion = values[i], KEYS[count + i], values[count + i]
            if held == ARGV[i] then
              local owner_digits = string.sub(held, 1, 8)
              local is_plain = now < 2 ^ 53 and (not companion or is_next(companion, owner_digits))
              -- NX fails for a companion of another type, which looks like a missing one.
              local condition = companion and 'xx' or 'nx'
              if not (is_plain and redis.call('set', companion_key, token .. ' ' .. owner_digits .. label, 'px', companion_ttl, condition)) then
                answer(i, false)
              end
            elseif not held or string.find(held, GROUP_ID) then
              answer(i, false)""",
                    block(
                            "else",
                            "local left = redis.call('pttl', KEYS[i])",
                            LuaBlocks.HOLDER_REPLY
                                    + "answer(i, is_known and reply) -- another batch may be about to write the companion")),
            "return replies\n");

    static final Script RELEASES = Script.of(
            """
            -- Releases locks whose companions need no shortening. The replies are those of release.lua.
            -- KEYS: the locks, then their waiting lists. ARGV: the owners.
            local count = #ARGV
            """,
            LuaBlocks.RELEASE_REPLIES,
            "local replies = {count, HELD}\n",
            HELPERS,
            """
            local values, held, positions = read_first(count), {}, {}
            for i = 1, count do
              local key = KEYS[i]
              if values[i] == ARGV[i] and not positions[key] then
                held[#held + 1], positions[key] = key, i
              else
                answer(i, false)
              end
            end
            local is_awaited = not may('exists') or redis.call('exists', unpack(KEYS, count + 1)) > 0
            if #held > 0 then
              redis.call('del', unpack(held))
            end
            if not is_awaited then
              return replies
            end
            """,
            block(
                    "for _, lock_key in ipairs(held) do",
                    "local waiting_key, own_channel = KEYS[count + positions[lock_key]], false\n",
                    LuaBlocks.SIGNAL,
                    LuaBlocks.SIGNAL_RELEASE + "answer(positions[lock_key], reply)"),
            "return replies\n");

    private SharedScripts() {}
}
