-- Generated from LockScripts.INSPECT. Edit that constant, not this file. This line is not sent.
-- Returns {type, value, remaining TTL in ms, companion, time}, or nil if the lock is free.
local lock_key, companion_key = KEYS[1], KEYS[2]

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

read(lock_key, 'getex')
local kind = redis.call('type', lock_key).ok
if kind == 'none' then
  return false
end
local held = kind == 'string' and redis.call('get', lock_key)
local found = {kind, held, redis.call('pttl', lock_key), read(companion_key), {unpack(redis.pcall('time'))}}

return found
