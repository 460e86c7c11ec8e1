-- Generated from LockScripts.REVOKE. Edit that constant, not this file. This line is not sent.
-- Deletes a lock whose owner begins with a prefix, which may be empty. Deletes only a record with the form of an RLock.
-- Returns the same as inspect.lua, and nil also for another owner.
local lock_key, companion_key = KEYS[1], KEYS[2]
local publish, channel, retention, owner_prefix = ARGV[1], ARGV[2], tonumber(ARGV[3]), ARGV[4]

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

if string.sub(holder, 1, #owner_prefix) ~= owner_prefix then
  return false
end
if not string.find(holder, '^%x+%-%x+%-%x+%-%x+%-%x+:%d+$') then
  return found
end
redis.call('del', lock_key)

-- A lease that ends much earlier than its TTL shortens its companion. An error there must not change the reply about the lock.
local companion_ttl = redis.pcall('pttl', companion_key)
if type(companion_ttl) == 'number' and companion_ttl > retention + math.min(retention / 2, 900000) then
  pcall(function()
    local token = string.match(redis.call('get', companion_key), '^(%d+) %x+ ')
    if token then
      local time = redis.call('time')
      local keep = math.max(0, math.ceil((token - time[1] * 1000000 - time[2]) / 1000)) + retention
      if keep < companion_ttl then
        redis.call('pexpire', companion_key, string.format('%.0f', keep))
      end
    end
  end)
end

-- Publishes the release, unless the command is empty. Returns the number of receivers, or the error of Redis.
local function signal(command, to)
  return command == '' and 0 or redis.pcall(command, to, '0')
end

signal(publish, channel)
return found
