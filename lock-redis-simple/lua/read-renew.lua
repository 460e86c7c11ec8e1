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

local held = read(KEYS[1], '', 'getex')
local group = held and string.match(held, '^(%x+) shared %x+=%d')
local entries = group and held or ''
local function store(members, expiry)
  redis.call('set', KEYS[1], group .. ' shared ' .. members, 'pxat', expiry)
end

local left = redis.call('pttl', KEYS[1])
local time = redis.call('time')
local millis = time[1] * 1000 + math.floor(time[2] / 1000)
local _, before_end = string.find(entries, ARGV[1] .. '=', 1, true)
local digits = before_end and string.match(entries, '^%d+', before_end + 1)
local own = digits and tonumber(digits) >= millis and tonumber(digits)

if not own then
  return held and -1 or 0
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

local function replace(value, expiry)
  if expiry then
    redis.call('set', KEYS[1], value, 'pxat', expiry)
  else
    redis.call('set', KEYS[1], value, 'keepttl')
  end
end

own = math.max(own, millis + ARGV[2])
local own_end = string.format('%.0f', own)
replace(string.sub(entries, 1, before_end) .. own_end .. string.sub(entries, before_end + #digits + 1),
  own - millis > left and own_end)

return 1