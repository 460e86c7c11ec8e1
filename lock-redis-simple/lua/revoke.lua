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

if string.find(found[2], '^(%x+) shared %x+=%d') then
  signal_all(KEYS[3])
else
  signal(KEYS[3])
end
return found
