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

local held = read(KEYS[1], '')
if held and held ~= ARGV[1] then
  read(KEYS[1], '', 'getex')
  local left = redis.call('pttl', KEYS[1])
  if ARGV[4] then
    add_waiter(ARGV[4], ARGV[5])
  end
  return string.find(held, '^(%x+) shared %x+=%d') and -1 or (string.match(read(KEYS[2], '') or '', '^%d+ (%x+) ') == string.sub(held, 1, 8) and left or -1000 - left)
end

local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
local token, left = now, ARGV[2]
local companion = read(KEYS[2], '')
if companion then
  token = tonumber(string.match(companion, '^(%d+) %x+ '))
  if not token then
    return -10
  end
  if held ~= ARGV[1] then
    token = math.max(token + 1, now)
  end
end
if held == ARGV[1] then
  left = string.format('%.0f', math.max(left, redis.call('pttl', KEYS[1])))
end
if token >= 9007199254740992 then
  return -11
end

local token_text = string.format('%.0f', token)
local companion_ttl = math.max(left, math.ceil((token - now) / 1000)) + retention
redis.call('set', KEYS[2], token_text .. ' ' .. string.sub(ARGV[1], 1, 8) .. ' ' .. ARGV[3], 'px', string.format('%.0f', companion_ttl))
redis.call('set', KEYS[1], ARGV[1], 'px', left)

return token_text