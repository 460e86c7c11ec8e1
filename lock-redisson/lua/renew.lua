for i = 1, #KEYS / 2 do
  local lock = KEYS[2 * i - 1]
  if redis.pcall('hexists', lock, ARGV[i]) ~= 1 or redis.call('hexists', lock, 'mode') == 1 then
    local KEYS = {lock}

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

    local is_own = is_held_by(ARGV[i])
    write_nothing()
    return is_own and -3 or kind == 'none' and 0 or -1
  end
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

local ttl_text, retention = ARGV[#KEYS / 2 + 1], ARGV[#KEYS / 2 + 2]
local ttl, keep, extended = tonumber(ttl_text), ttl_text + retention, false
for i = 2, #KEYS, 2 do
  local companion_ttl = redis.call('pttl', KEYS[i])
  if companion_ttl >= 0 and companion_ttl < keep then
    extended = extended or string.format('%.0f', keep + math.min(retention / 6, 600000))
    redis.call('pexpire', KEYS[i], extended)
  end
end

for i = 1, #KEYS, 2 do
  local left = redis.call('pttl', KEYS[i])
  if left < ttl or replicas then -- a replica acknowledges only what was written
    redis.call('pexpire', KEYS[i], left > ttl and string.format('%.0f', left) or ttl_text)
  end
end
return with_replicas(1)
