-- Generated from LockScripts.COMPANIONS. Edit that constant, not this file. This line is not sent.
-- Returns the values of several companions, in the order of their keys, and then the time.
local companion_keys = KEYS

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

local companions = {}
for i, key in ipairs(companion_keys) do
  companions[i] = read(key)
end
companions[#companion_keys + 1] = {unpack(redis.pcall('time'))}
return companions
