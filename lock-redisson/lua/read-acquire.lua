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

local function holder_reply()
  local left, size = remaining_ttl(), kind == 'hash' and redis.pcall('hlen', KEYS[1])
  local signals = size == 1 or type(size) == 'table'
  return (signals or type(left) == 'table') and left or -1000 - left
end

local retention = ARGV[3]
local function contended(reply)
  write_nothing()
  return reply
end
if kind ~= 'none' and not group then
  return contended(holder_reply())
end

local grant = companion()
local digits, id = string.match(grant or '', '^(%d+) (%x+) ')
if grant and not digits then
  return -10
end
if not own then
  local mark = tonumber(string.match(grant or '', '^%d+ %x+ readers, held back until (%d+)$') or 0)
  if mark >= millis then
    return contended(math.max(1, mark - millis))
  elseif #others >= 256 then
    return contended(100)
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

local starts = not own and #others == 0
local token = tonumber(digits or 0)
group = group or string.sub(ARGV[1], 1, 8)
if starts or id ~= group then
  token = math.max(token + 1, now)
  grant = string.format('%.0f', token) .. ' ' .. group .. ' readers'
end
if token >= 9007199254740992 then
  return -11
end
own = math.max(own or 0, millis + ARGV[2])
local companion_ttl = math.max(last, own, math.ceil(token / 1000)) - millis + retention
redis.call('set', KEYS[2], grant, 'px', string.format('%.0f', companion_ttl))
store_members(own)

if starts or id ~= group then
  signal(ARGV[4], ARGV[5])
end
return with_replicas(text(token))
