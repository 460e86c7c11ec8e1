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

local function text(number)
  return string.format('%.0f', number)
end
local function memory(key, now)
  local incarnation = read(key, '')
  if not incarnation then
    redis.call('set', key, ARGV[#ARGV] .. ' ' .. text(now))
    return ARGV[#ARGV], now
  end
  return string.match(incarnation, '^([%w-]+) (%d+)$')
end

local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
local id, since = memory(KEYS[1], now)
if not id then
  return -12
end
if ARGV[1] ~= '' then
  since = ARGV[1]
  redis.call('set', KEYS[1], id .. ' ' .. since)
end
return {id, text(math.max(0, now - since)), text(now)}
