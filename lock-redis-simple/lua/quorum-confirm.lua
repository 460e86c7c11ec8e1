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

if read(KEYS[1], '') ~= ARGV[1] then
  return 0
end
local token_text = ARGV[2]
local token = tonumber(token_text)
local companion = read(KEYS[2], '')
local stored = companion and tonumber(string.match(companion, '^(%d+) %x+ '))
if companion and not stored then
  return -10
end
local memory = read(KEYS[3], '')
if not companion or not memory or string.match(memory, '^[%w-]+') ~= ARGV[5] then
  return -3
end
if stored > token then
  return -1
end
local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
if token - now > tonumber(ARGV[4]) then
  return -2
end
local left = redis.call('pttl', KEYS[1])

local companion_ttl = math.max(left, math.ceil((token - now) / 1000)) + retention
redis.call('set', KEYS[2], token_text .. ' ' .. string.sub(ARGV[1], 1, 8) .. ' ' .. ARGV[3], 'px', string.format('%.0f', companion_ttl))

return 1