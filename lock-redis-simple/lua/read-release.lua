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

local held = read(KEYS[1], '', 'getex')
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

if not own then
  return held and -1 or 0
end

if #others > 0 then
local slack = math.min(retention / 6, 600000)

  store_members()
  local unused_ttl = own - last
  retention = retention + last - millis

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

  return 1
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

return signal_all(KEYS[3]) and 2 or 1