// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import java.util.List;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.SetParams;

/**
 * A client of format version 1 that uses one lock: the keys, values and scripts that it sends, as literal text. Deployed clients
 * stay as they are, so a failure here means that the product no longer works with them.
 */
record Format1Client(RedisClient redis) {

    static final String NAME = "orders/42";
    static final String LOCK = "lock:orders/42";
    static final String COMPANION = "polylock\u0001{lock:orders/42}";
    static final String WAITING = "polylock\u0002{lock:orders/42}";
    static final String INCARNATION = "polylock\u0001node";
    static final String OWNER = "0123456789abcdef0123456789abcdef";

    private static final String READ = """
            local retention = 3600000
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
            local function holder()
              return read(KEYS[1], '', 'getex')
            end
            local function text(number)
              return string.format('%.0f', number)
            end

            """;

    private static final String RENEW = READ + """
            local held = holder()
            if held ~= ARGV[1] then
              return held and -1 or 0
            end
            local keep = ARGV[2] + retention
            local kept = redis.call('pttl', KEYS[2])
            if kept >= 0 and kept < keep then
              redis.call('pexpire', KEYS[2], text(keep))
            end
            if redis.call('pttl', KEYS[1]) < tonumber(ARGV[2]) then
              redis.call('pexpire', KEYS[1], ARGV[2])
            end
            return 1
            """;

    private static final String RELEASE = READ + """
            local function tell(channel)
              local sharded = string.find(channel, '{', 1, true)
              return redis.pcall(sharded and 'spublish' or 'publish', channel, KEYS[1])
            end
            local function signal(line, own)
              if own then
                redis.pcall('lrem', line, 1, own)
              end
              local forbidden = false
              local first = redis.pcall('lpop', line)
              if type(first) == 'table' then
                return false
              end
              while type(first) == 'string' do
                local heard = tell(first)
                forbidden = type(heard) == 'table'
                if heard ~= 0 then
                  break
                end
                first = redis.pcall('lpop', line)
              end
              if own then
                if type(first) ~= 'string' then
                  tell(own)
                end
                redis.pcall('rpush', line, own)
              elseif type(first) ~= 'string' then
                return forbidden
              end
              redis.pcall('pexpire', line, 10000)
              return forbidden
            end

            if read(KEYS[1], '') ~= ARGV[1] then
              return holder() and -1 or 0
            end
            redis.call('del', KEYS[1])
            return signal(KEYS[2], ARGV[2]) and 2 or 1
            """;

    private static final String ACQUIRE = """
            local retention = tonumber(table.remove(ARGV))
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
            local held = read(KEYS[1], '')
            if held and held ~= ARGV[1] then
              read(KEYS[1], '', 'getex')
              local left = redis.call('pttl', KEYS[1])
              if ARGV[4] then
                add_waiter(ARGV[4], ARGV[5])
              end
              return left
            end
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
            local token_text = string.format('%.0f', token)
            local companion_ttl = math.max(left, math.ceil((token - now) / 1000)) + retention
            redis.call('set', KEYS[2], token_text .. ' ' .. string.sub(ARGV[1], 1, 8) .. ' ' .. ARGV[3], 'px', string.format('%.0f', companion_ttl))
            redis.call('set', KEYS[1], ARGV[1], 'px', left)
            return token_text
            """;

    private static final String REVOKE = """
            local retention = tonumber(table.remove(ARGV))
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
              return forbidden
            end
            read(KEYS[1], '', 'getex')
            local held = redis.call('type', KEYS[1]).ok
            if held == 'none' then
              return false
            end
            local found = {held, held == 'string' and redis.call('get', KEYS[1]), redis.call('pttl', KEYS[1]), read(KEYS[2], '')}
            if held ~= 'string' then
              return found
            end
            if string.sub(found[2], 1, #ARGV[1]) ~= ARGV[1] then
              return false
            end
            local slack = math.min(retention / 6, 600000)
            local unused_ttl = redis.call('pttl', KEYS[1])
            redis.call('del', KEYS[1])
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
            signal(KEYS[3])
            return found
            """;

    /** Stores what a grant leaves. */
    void hold(long millis, String token) {
        redis.set(COMPANION, token + " 01234567 worker-7", SetParams.setParams().px(millis + 3_600_000));
        redis.set(LOCK, OWNER, SetParams.setParams().px(millis));
    }

    /** Answers the fencing token as text, or the remaining TTL of the holder as a number. */
    Object acquire() {
        return redis.eval(ACQUIRE, List.of(LOCK, COMPANION), List.of(OWNER, "60000", "worker-7", "3600000"));
    }

    /** Answers the holder as inspection reads it: type, owner, remaining TTL and companion. */
    List<?> revoke(String ownerHint) {
        return (List<?>) redis.eval(REVOKE, List.of(LOCK, COMPANION, WAITING), List.of(ownerHint, "3600000"));
    }

    /** Answers 1 held, 0 absent, -1 another owner. */
    Object renewForTwoHours(String owner) {
        return redis.eval(RENEW, List.of(LOCK, COMPANION), List.of(owner, "7200000"));
    }

    /** Answers as the renewal. */
    Object release(String owner) {
        return redis.eval(RELEASE, List.of(LOCK, WAITING), List.of(owner));
    }
}
