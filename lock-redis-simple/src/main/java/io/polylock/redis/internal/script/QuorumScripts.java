// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import static io.polylock.redissupport.internal.LuaScript.block;

import io.polylock.redissupport.internal.LuaReplies;
import java.util.List;

/** The Lua text of the scripts that a quorum runs on its nodes. The rules of {@link LockScripts} apply. */
final class QuorumScripts {

    private static final String INCARNATION = """
            local FOREIGN_INCARNATION = -12

            local function text(number)
              return string.format('%.0f', number)
            end

            -- Returns the random id of the server's data, and the time since when the data exists. Writes both on an empty server.
            local function incarnation(key, id_if_new, now)
              local stored = read(key)
              if not stored then
                redis.call('set', key, id_if_new .. ' ' .. text(now))
                return id_if_new, now
              end
              return string.match(stored, '^([%w-]+) (%d+)$')
            end
            """;

    /** Needs {@link #INCARNATION}, {@code incarnation_key}, {@code process_key}, {@code new_id} and {@code persistence}. */
    private static final String NOTICE_RESTART = """
            -- A restart may have lost the last writes. So the data counts from it, unless the former process has kept each write.
            -- The process key has the id of the process, or DURABLE. Data without that key stays as old as it is.
            local DURABLE = 'durable'
            local stored = read(incarnation_key)
            local stored_since = stored and string.match(stored, '^[%w-]+ (%d+)$')
            if stored and not stored_since then
              return FOREIGN_INCARNATION
            end
            local info = redis.pcall('info', 'server')
            local process, uptime = string.match(type(info) == 'string' and info or '', 'run_id:(%x+).*uptime_in_seconds:(%-?%d+)')
            local former = read(process_key)
            if process and former and former ~= process and former ~= DURABLE then
              local time = redis.call('time')
              local start = (time[1] - math.max(0, uptime - 1)) * 1000000 + time[2]
              redis.call('set', incarnation_key, new_id .. ' ' .. text(math.max(stored_since or 0, start)))
            end
            if persistence == DURABLE or (persistence == '' and former == DURABLE) then
              process = DURABLE
            end
            if process and process ~= former then
              redis.call('set', process_key, process)
            elseif not process and former == DURABLE then
              redis.call('del', process_key)
            end
            """;

    static final Script JOIN = Script.of(
                    """
            -- Acquires a lock on one node of a quorum, or takes it over from the giver unless that is empty.
            -- Returns {token, incarnation id, its age in us, the clock in us, previous owner} as text, or a number as acquire.lua does.
            -- The channel and the command that adds it to the waiting list are present only if the caller waits.
            local lock_key, companion_key, waiting_key, incarnation_key = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
            """,
                    LuaBlocks.RETENTION,
                    """
            local new_id = table.remove(ARGV)
            local owner, ttl, label, giver, channel, push = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5], ARGV[6]
            """,
                    LuaReplies.CONTENTION,
                    LuaReplies.REFUSALS,
                    LuaBlocks.READ,
                    INCARNATION,
                    "local held = read(lock_key)",
                    block(
                            "if held and held ~= owner and (giver == '' or held ~= giver) then",
                            LuaBlocks.ADD_WAITER,
                            """
            read(lock_key, 'getex')
            local left = redis.call('pttl', lock_key)
            if channel then
              add_waiter(channel, push)
            end
            local is_owner_token = #held == 32 and not string.find(held, '%X')
            return is_owner_token and left or FOREIGN_HOLDER - left
            """),
                    LuaBlocks.NEXT_TOKEN,
                    """
            local id, since = incarnation(incarnation_key, new_id, now)
            if not id then
              return FOREIGN_INCARNATION
            end
            """,
                    LuaBlocks.GRANT,
                    """
            local before = not held and 'free' or held == owner and 'own' or 'givers'
            return {token_text, id, text(math.max(0, now - since)), text(now), before}
            """)
            .withLeaseReply(List.class::isInstance)
            .withFirstWhenChecked(block(
                    "do",
                    "local incarnation_key, process_key, new_id, persistence = KEYS[4], KEYS[5], ARGV[#ARGV - 1], ''",
                    LuaBlocks.READ,
                    INCARNATION,
                    NOTICE_RESTART));

    static final Script READ_INCARNATION = Script.of("""
            -- Returns {incarnation id, its age in us, the clock in us} as text. First stores a new start time, unless that is empty.
            -- The persistence is empty if the server does not tell it.
            local incarnation_key, process_key = KEYS[1], KEYS[2]
            local new_start, new_id, persistence = ARGV[1], ARGV[2], ARGV[3]
            """, LuaBlocks.READ, INCARNATION, NOTICE_RESTART, """
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            local id, since = incarnation(incarnation_key, new_id, now)
            if not id then
              return FOREIGN_INCARNATION
            end
            if new_start ~= '' then
              since = new_start
              redis.call('set', incarnation_key, id .. ' ' .. since)
            end
            return {id, text(math.max(0, now - since)), text(now)}
            """);

    static final Script CONFIRM = Script.of(
                    """
            -- Stores the fencing token that a quorum has agreed on. FORGOTTEN means that the server has lost its data since the join.
            local lock_key, companion_key, incarnation_key = KEYS[1], KEYS[2], KEYS[3]
            local owner, token_text, label, max_skew_us, id_at_join = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]
            """,
                    LuaBlocks.RETENTION,
                    "local CONFIRMED, NOT_OWNER, OUTDATED, AHEAD_OF_CLOCK, FORGOTTEN = 1, 0, -1, -2, -3",
                    LuaReplies.REFUSALS,
                    LuaBlocks.READ,
                    """
            if read(lock_key) ~= owner then
              return NOT_OWNER
            end
            local token = tonumber(token_text)
            local companion = read(companion_key)
            local stored = companion and tonumber(string.match(companion, '^(%d+) %x+ '))
            if companion and not stored then
              return FOREIGN_COMPANION
            end
            local incarnation = read(incarnation_key)
            if not companion or not incarnation or string.match(incarnation, '^[%w-]+') ~= id_at_join then
              return FORGOTTEN
            end
            if stored > token then
              return OUTDATED
            end
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            if token - now > tonumber(max_skew_us) then
              return AHEAD_OF_CLOCK
            end
            local left = redis.call('pttl', lock_key)
            """,
                    LuaBlocks.WRITE_COMPANION,
                    "return CONFIRMED\n")
            .withLeaseReply(reply -> reply.equals(1L));

    static final Script EXCHANGE = Script.of("""
            -- Stores the settings of a client of the quorum. Returns those that it replaces, or nil.
            local settings_key, settings, ttl = KEYS[1], ARGV[1], ARGV[2]

            return redis.call('set', settings_key, settings, 'px', ttl, 'get')
            """);

    private QuorumScripts() {}
}
