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

local slack = math.min(retention / 6, 600000)

for i = 1, #KEYS / 2 do
  local held = read(KEYS[2 * i - 1], '', 'getex')
  if held ~= ARGV[i] then
    return held and -1 or 0
  end
end

local ttl = tonumber(ARGV[#ARGV])
local extended = false
for i = 2, #KEYS, 2 do
  local companion_left = redis.call('pttl', KEYS[i])
  if companion_left >= 0 and companion_left < ttl + retention then
    extended = extended or string.format('%.0f', ttl + retention + slack)
    redis.call('pexpire', KEYS[i], extended)
  end
end

for i = 1, #KEYS, 2 do
  local left = redis.call('pttl', KEYS[i])
  redis.call('pexpire', KEYS[i], left > ttl and string.format('%.0f', left) or ARGV[#ARGV])
end
return 1
