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

local failure = add_waiter(ARGV[1], 'rpush')
if failure then
  return string.find(failure.err, 'WRONGTYPE', 1, true) and -13 or failure
end
return read(KEYS[1], '') and 0 or 1
