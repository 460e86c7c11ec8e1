// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import java.util.List;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.SetParams;

/**
 * A client of format version 1 that uses one lock: the keys, values and scripts that it sends, as literal text. Deployed clients
 * stay as they are, so a failure here means that the product no longer works with them.
 */
record Format1Client(RedisClient redis) {

    static final String LOCK = "orders/42";
    static final String COMPANION = "polylock\u0003{orders/42}";
    static final String CHANNEL = "redisson_lock__channel:{orders/42}";
    static final String OWNER = "01234567-89ab-cdef-0123-456789abcdef:0";

    private static final String RENEW = """
            local kind = redis.call('type', KEYS[1]).ok
            local function is_held_by(owner)
              return kind == 'hash' and redis.call('hexists', KEYS[1], owner) == 1
            end
            local function write_nothing()
              local done = redis.pcall('hdel', KEYS[1], 'polylock\\3')
              if type(done) == 'table' and not string.find(done.err, 'WRONGTYPE', 1, true) then
                redis.call('hdel', KEYS[1], 'polylock\\3')
              end
            end
            local function text(number)
              return string.format('%.0f', number)
            end

            local replicas = false
            local function count_replicas(wanted)
              if wanted == '1' then
                replicas = tonumber(string.match(redis.call('info', 'replication'), 'connected_slaves:(%d+)'))
              end
            end
            local function promised(answer)
              return replicas and {answer, replicas} or answer
            end

            if not is_held_by(ARGV[1]) then
              write_nothing()
              return kind == 'none' and 0 or -1
            end

            count_replicas(ARGV[4])
            local keep = ARGV[2] + ARGV[3]
            local kept = redis.call('pttl', KEYS[2])
            if kept >= 0 and kept < keep then
              redis.call('pexpire', KEYS[2], text(keep))
            end
            local left = redis.call('pttl', KEYS[1])
            if left < tonumber(ARGV[2]) or replicas then -- a replica acknowledges only what was written
              redis.call('pexpire', KEYS[1], text(math.max(left, ARGV[2])))
            end
            return promised(1)
            """;

    private static final String RELEASE = """
            local function signal(command, channel)
              return command == '' and 0 or redis.pcall(command, channel, '0')
            end

            local freed = redis.pcall('hdel', KEYS[1], ARGV[1])
            if type(freed) == 'table' then
              return string.find(freed.err, 'WRONGTYPE', 1, true) and -1 or freed
            end
            if freed == 0 then
              return -redis.call('exists', KEYS[1])
            end
            local heard = signal(ARGV[2], ARGV[3])
            return type(heard) == 'table' and -2 or 1 + heard
            """;

    private static final String ACQUIRE = """
            local kind = redis.call('type', KEYS[1]).ok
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
            local function companion()
              local value = redis.pcall('get', KEYS[2])
              if type(value) ~= 'table' then
                return value
              end
              return string.find(value.err, 'WRONGTYPE', 1, true) and '' or redis.call('get', KEYS[2])
            end
            local replicas = false
            local function count_replicas(wanted)
              if wanted == '1' then
                local facts = redis.pcall('info', 'replication')
                replicas = type(facts) == 'string' and tonumber(string.match(facts, 'connected_slaves:(%d+)')) or -1
              end
            end
            local function with_replicas(answer)
              return replicas and {answer, replicas} or answer
            end
            if kind ~= 'none' and not is_held_by(ARGV[1]) then
              write_nothing()
              return remaining_ttl()
            end
            local time = redis.call('time')
            local now = time[1] * 1000000 + time[2]
            local value = companion()
            local token = value and tonumber(string.match(value, '^(%d+) %x+ '))
            if value and not token then
              return -10
            end
            local left = tonumber(ARGV[2])
            local again = is_held_by(ARGV[1])
            if again then
              left = math.max(left, redis.call('pttl', KEYS[1]))
            end
            if not (token and again) then
              token = math.max((token or 0) + 1, now)
            end
            if token >= 9007199254740992 then
              return -11
            end
            count_replicas(ARGV[5])
            local keep = math.max(left, math.ceil((token - now) / 1000)) + ARGV[4]
            redis.call('set', KEYS[2], text(token) .. ' ' .. string.sub(ARGV[1], 1, 8) .. ' ' .. ARGV[3], 'px', text(keep))
            redis.call('hset', KEYS[1], ARGV[1], '1')
            local expires = redis.pcall('pexpire', KEYS[1], text(left))
            if type(expires) == 'table' then
              if not again then
                redis.call('hdel', KEYS[1], ARGV[1])
              end
              return expires
            end
            return with_replicas(text(token))
            """;

    private static final String REVOKE = """
            local kind = redis.call('type', KEYS[1]).ok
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
            local function companion()
              local value = redis.pcall('get', KEYS[2])
              if type(value) ~= 'table' then
                return value
              end
              return string.find(value.err, 'WRONGTYPE', 1, true) and '' or redis.call('get', KEYS[2])
            end
            local function signal(command, channel)
              return command == '' and 0 or redis.pcall(command, channel, '0')
            end
            local function shorten_companion(retention)
              local left = redis.call('pttl', KEYS[2])
              local token = left > retention + math.min(retention / 4, 900000) and string.match(redis.call('get', KEYS[2]), '^(%d+) %x+ ')
              if token then
                local time = redis.call('time')
                local keep = math.max(0, math.ceil((token - time[1] * 1000000 - time[2]) / 1000)) + retention
                if keep < left then
                  redis.call('pexpire', KEYS[2], string.format('%.0f', keep))
                end
              end
            end
            write_nothing()
            if kind == 'none' then
              return false
            end
            local fields = kind == 'hash' and redis.call('hlen', KEYS[1]) == 1 and redis.call('hkeys', KEYS[1]) or {}
            local found = {kind, fields[1] or '', redis.call('pttl', KEYS[1]), companion() or ''}
            if string.sub(found[2], 1, #ARGV[4]) ~= ARGV[4] then
              return false
            end
            if string.find(found[2], '^%x+%-%x+%-%x+%-%x+%-%x+:%d+$') then
              redis.call('del', KEYS[1])
              pcall(shorten_companion, ARGV[3])
              signal(ARGV[1], ARGV[2])
            end
            return found
            """;

    /** Stores what a grant leaves. */
    void hold(long millis, String token) {
        redis.set(COMPANION, token + " 01234567 worker-7", SetParams.setParams().px(millis + 3_600_000));
        redis.hset(LOCK, OWNER, "1");
        redis.pexpire(LOCK, millis);
    }

    /** Answers the fencing token as text, or the remaining TTL of the holder as a number. */
    Object acquire() {
        return redis.eval(ACQUIRE, List.of(LOCK, COMPANION), List.of(OWNER, "60000", "worker-7", "3600000", "0"));
    }

    /** Answers the holder as inspection reads it: type, owner, remaining TTL and companion. */
    List<?> revoke(String ownerHint) {
        return (List<?>)
                redis.eval(REVOKE, List.of(LOCK, COMPANION), List.of("publish", CHANNEL, "3600000", ownerHint));
    }

    /** Answers 1 held, 0 absent, -1 another owner. */
    Object renewForTwoHours(String owner) {
        return redis.eval(RENEW, List.of(LOCK, COMPANION), List.of(owner, "7200000", "3600000", "0"));
    }

    /** Answers as the renewal, and 1 more for each client that heard of the release. */
    Object release(String owner) {
        return redis.eval(RELEASE, List.of(LOCK, COMPANION), List.of(owner, "publish", CHANNEL));
    }
}
