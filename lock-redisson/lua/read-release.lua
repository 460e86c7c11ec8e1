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

local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
local millis = math.floor(now / 1000)
local own, others, last = false, {}, 0
for entry, reader, digits in string.gmatch(entries, '((%x+)=(%d+))') do
  local ends = tonumber(digits)
  if ends >= millis and reader == ARGV[1] then
    own = ends
  elseif ends >= millis then
    others[#others + 1] = entry
    last = math.max(last, ends)
  end
end
local function store_members(own_end)
  if own_end then
    others[#others + 1] = ARGV[1] .. '=' .. string.format('%.0f', own_end)
  end
  store(table.concat(others, ' '), string.format('%.0f', math.max(last, own_end or 0)))
end

local function signal(command, channel)
  return command == '' and 0 or redis.pcall(command, channel, '0')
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

if not own then
  write_nothing()
  return with_replicas(kind == 'none' and 0 or -1)
end
local others_remain, retention = #others > 0, tonumber(ARGV[3])
if others_remain then
  store_members()
  retention = retention + last - millis
else
  redis.call('hdel', KEYS[1], group .. suffix)
end

local companion_ttl = redis.pcall('pttl', KEYS[2])
if type(companion_ttl) == 'number' and companion_ttl > retention + math.min(retention / 4, 900000) then
  pcall(function()
    local token = string.match(redis.call('get', KEYS[2]), '^(%d+) %x+ ')
    if token then
      local time = redis.call('time')
      local keep = math.max(0, math.ceil((token - time[1] * 1000000 - time[2]) / 1000)) + retention
      if keep < companion_ttl then
        redis.call('pexpire', KEYS[2], string.format('%.0f', keep))
      end
    end
  end)
end

if others_remain then
  return with_replicas(1)
end
return with_replicas(type(signal(ARGV[4], ARGV[5])) == 'table' and -2 or 2)
