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

local function companion() return read(KEYS[2], '') end
local function contended(left)
  read(KEYS[1], '', 'getex')
  if ARGV[3] then
    add_waiter(ARGV[3], ARGV[4])
  end
  return left
end
local held = read(KEYS[1], '')

local group = held and string.match(held, '^(%x+) shared %x+=%d')
local entries = group and held or ''
local function store(members, expiry)
  redis.call('set', KEYS[1], group .. ' shared ' .. members, 'pxat', expiry)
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

if held and not group then
  local left = redis.call('pttl', KEYS[1])
  return contended((string.match(read(KEYS[2], '') or '', '^%d+ (%x+) ') == string.sub(held, 1, 8) and left or -1000 - left))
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

if starts then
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
  return forbidden, not forbidden and type(first) == 'string' and first
end

local function signal_all(list)
  local waiting = redis.pcall('lrange', list, 0, -1)
  if waiting.err then
    return signal(list)
  end
  local forbidden = false
  for _, channel in ipairs(waiting) do
    local sharded = string.find(channel, '{', 1, true)
    forbidden = type(redis.pcall(sharded and 'spublish' or 'publish', channel, KEYS[1])) == 'table' or forbidden
  end
  return forbidden
end

  signal_all(KEYS[3])
end
return string.format('%.0f', token)
