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
local suffix = '-0000-0000-0000-000000000000:0'
local group, entries = false, ''
if (kind == 'hash' or kind == 'none') and redis.call('hlen', KEYS[1]) <= 1 then
  local field = redis.call('hkeys', KEYS[1])[1] or ''
  local value = redis.call('hget', KEYS[1], field)
  if string.sub(field, 9) == suffix and string.find(value, '=', 1, true) then
    group, entries = string.sub(field, 1, 8), value
  end
end
local function store(members, expiry)
  redis.call('pexpireat', KEYS[1], expiry)
  redis.call('hset', KEYS[1], group .. suffix, members)
  redis.call('pexpireat', KEYS[1], expiry)
end

local left = redis.call('pttl', KEYS[1])
local time = redis.call('time')
local millis = time[1] * 1000 + math.floor(time[2] / 1000)
local _, before_end = string.find(entries, ARGV[1] .. '=', 1, true)
local digits = before_end and string.match(entries, '^%d+', before_end + 1)
local own = digits and tonumber(digits) >= millis and tonumber(digits)

if not own then
  write_nothing()
  return kind == 'none' and 0 or -1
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

local function replace(value, expiry)
  if expiry then
    redis.call('pexpireat', KEYS[1], expiry)
  else
    write_nothing()
  end
  redis.call('hset', KEYS[1], group .. suffix, value)
end

own = math.max(own, millis + ARGV[2])
local own_end = string.format('%.0f', own)
replace(string.sub(entries, 1, before_end) .. own_end .. string.sub(entries, before_end + #digits + 1),
  own - millis > left and own_end)

return with_replicas(1)