local kind = redis.call('type', KEYS[1]).ok
local function is_held_by(owner)
  return kind == 'hash' and redis.call('hexists', KEYS[1], owner) == 1
end
local function write_nothing()
  local done = redis.pcall('hdel', KEYS[1], 'polylock\3')
  if type(done) == 'table' and not string.find(done.err, 'WRONGTYPE', 1, true) then
    redis.call('hdel', KEYS[1], 'polylock\3')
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

local given, again = is_held_by(ARGV[5]), is_held_by(ARGV[1])
if not given and not again then
  write_nothing()
  return kind == 'none' and -1 or remaining_ttl()
end
redis.call('hdel', KEYS[1], 'polylock\3') -- fails now if HDEL is not permitted: the giver is deleted after the grant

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

local replicas = false
if ARGV[#ARGV] == 'with replicas' or ARGV[#ARGV] == 'on master' then
  local facts = redis.pcall('info', 'replication')
  facts = type(facts) == 'string' and facts or ''
  if string.find(facts, 'slave_read_only:0', 1, true) then
    return redis.error_reply('READONLY for locks: this replica accepts writes, but its master does not get them')
  end
  replicas = ARGV[#ARGV] == 'with replicas' and (tonumber(string.match(facts, 'connected_slaves:(%d+)')) or -1)
end
local function with_replicas(answer)
  return replicas and {answer, replicas} or answer
end

redis.call('set', KEYS[2], token_text .. ' ' .. string.sub(ARGV[1], 1, 8) .. ' ' .. ARGV[3], 'px', keep)
redis.call('hset', KEYS[1], ARGV[1], '1')
local expires = redis.pcall('pexpire', KEYS[1], left)
if type(expires) == 'table' then
  if not again then
    redis.call('hdel', KEYS[1], ARGV[1])
  end
  return expires
end

if given then
  redis.call('hdel', KEYS[1], ARGV[5])
end
return with_replicas(token_text)
