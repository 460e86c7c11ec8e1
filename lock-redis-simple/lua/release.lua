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

if read(KEYS[1], '') ~= ARGV[1] then
  return read(KEYS[1], '', 'getex') and -1 or 0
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

local forbidden, signalled = signal(KEYS[3], ARGV[2])
return signalled and string.find(signalled, '^polylock:') and signalled or forbidden and 2 or 1
