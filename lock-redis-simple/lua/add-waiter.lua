-- Generated from LockScripts.ADD_WAITER. Edit that constant, not this file. This line is not sent.
-- Adds a backend to the waiting list, and says whether the lock is free. Does not use the second key, the companion.
local lock_key, waiting_key = KEYS[1], KEYS[3]
local own_channel = ARGV[1]
local TAKEN, FREE, FOREIGN_WAITING_LIST = 0, 1, -13

-- Returns false for a missing key, and '' for a key of another type.
-- GETEX counts as a write, so a replica refuses it and cannot answer from outdated data.
local function read(key, command)
  local value = redis.pcall(command or 'get', key)
  if type(value) ~= 'table' then
    return value
  end
  if string.find(value.err, 'WRONGTYPE', 1, true) then
    return ''
  end
  return redis.call(command or 'get', key)
end

-- Adds a channel to the waiting list by RPUSH or LPUSH, unless it is there. Returns false, or the error of Redis.
local function add_waiter(channel, push)
  local waiting = redis.pcall('lrange', waiting_key, 0, -1)
  if waiting.err then
    return waiting
  end
  local is_listed = false
  for _, each in ipairs(waiting) do
    is_listed = is_listed or each == channel
  end
  if not is_listed then
    local pushed = redis.pcall(push, waiting_key, channel)
    if type(pushed) ~= 'number' then
      return pushed
    end
  end
  redis.pcall('pexpire', waiting_key, string.format('%.0f', math.max(10000, redis.call('pttl', lock_key))))
  return false
end

local failure = add_waiter(own_channel, 'rpush')
if failure then
  return string.find(failure.err, 'WRONGTYPE', 1, true) and FOREIGN_WAITING_LIST or failure
end
return read(lock_key) and TAKEN or FREE
