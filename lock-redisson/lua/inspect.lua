-- Generated from LockScripts.INSPECT. Edit that constant, not this file. This line is not sent.
-- Returns {type, owner, TTL in ms, companion, entries, time}, or nil if the lock is free.
-- The owner is empty if the object is no lock. The entries are those of a group of readers, if the user may read them.
local lock_key, companion_key = KEYS[1], KEYS[2]

local GROUP_SUFFIX = '-0000-0000-0000-000000000000:0' -- follows the id in the field of a group of readers

-- Deletes a field that does not exist. A replica refuses that, so it cannot answer from outdated data.
local function write_nothing()
  local done = redis.pcall('hdel', lock_key, 'polylock\3')
  if type(done) == 'table' and not string.find(done.err, 'WRONGTYPE', 1, true) then
    redis.call('hdel', lock_key, 'polylock\3')
  end
end

-- Returns "token owner label" of the last grant, false for a missing key, and '' for a key of another type.
local function companion()
  local value = redis.pcall('get', companion_key)
  if type(value) ~= 'table' then
    return value
  end
  return string.find(value.err, 'WRONGTYPE', 1, true) and '' or redis.call('get', companion_key)
end

local kind = redis.call('type', lock_key).ok

write_nothing()
if kind == 'none' then
  return false
end
local holder = kind == 'hash' and redis.call('hlen', lock_key) == 1 and redis.call('hkeys', lock_key)[1] or ''
local found = {kind, holder, redis.call('pttl', lock_key), companion() or '', '', {unpack(redis.pcall('time'))}}
if string.sub(holder, 9) == GROUP_SUFFIX then
  local entries = redis.pcall('hget', lock_key, holder)
  found[5] = type(entries) == 'string' and entries or ''
end

return found
