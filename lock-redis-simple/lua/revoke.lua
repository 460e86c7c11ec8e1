-- Generated from LockScripts.REVOKE. Edit that constant, not this file. This line is not sent.
-- Deletes a lock whose owner begins with a prefix, which may be empty. Leaves keys of other types alone.
-- Returns the same as inspect.lua, and nil also for another owner.
local lock_key, companion_key, waiting_key = KEYS[1], KEYS[2], KEYS[3]
local owner_prefix = ARGV[1]

local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones
local GROUP_ID = '^(%x+) shared %x+=%d' -- matches the value of a lock that readers hold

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

if kind ~= 'string' then
  return found
end
if string.sub(held, 1, #owner_prefix) ~= owner_prefix then
  return false
end

local unused_ttl = redis.call('pttl', lock_key)
redis.call('del', lock_key)
local spare_ttl = math.min(retention / 2, 600000) -- the companion may keep this much of an unused TTL
-- A lease that ends early shortens its companion. An error there must not change the reply about the lock.
if unused_ttl > spare_ttl and companion_key then
  pcall(function()
    local token = tonumber(string.match(read(companion_key) or '', '^(%d+) %x+ '))
    if token then
      local time = redis.call('time')
      local ahead = math.ceil((token - time[1] * 1000000 - time[2]) / 1000)
      redis.call('pexpire', companion_key, string.format('%.0f', math.max(0, ahead) + retention))
    end
  end)
end

-- Publishes the release to the first channel of the list that has a subscriber, and removes the channels up to it.
-- own is the caller's channel if it waits too. It is the last choice and moves to the end, so that backends take turns.
-- Returns whether a missing permission prevented the message, and the channel of the list that has received it.
local function signal(list, own)
  if own then
    redis.pcall('lrem', list, 1, own)
  end
  local first = redis.pcall('lpop', list)
  if type(first) == 'table' or not (first or own) then
    return false
  end
  local function publish(channel)
    local sharded = string.find(channel, '{', 1, true)
    return redis.pcall(sharded and 'spublish' or 'publish', channel, lock_key)
  end
  local forbidden = false
  while type(first) == 'string' do
    local receivers = publish(first)
    forbidden = type(receivers) == 'table'
    if receivers ~= 0 then
      break
    end
    first = redis.pcall('lpop', list)
  end
  if own then
    if type(first) ~= 'string' then
      publish(own)
    end
    redis.pcall('rpush', list, own)
  elseif type(first) ~= 'string' then
    return forbidden
  end
  redis.pcall('pexpire', list, 10000)
  return forbidden, not forbidden and type(first) == 'string' and first
end

-- Publishes to all channels, and keeps the list. Without the permission to read the list, signals only the first.
local function signal_all(list)
  local waiting = redis.pcall('lrange', list, 0, -1)
  if waiting.err then
    return signal(list)
  end
  local forbidden = false
  for _, channel in ipairs(waiting) do
    local sharded = string.find(channel, '{', 1, true)
    forbidden = type(redis.pcall(sharded and 'spublish' or 'publish', channel, lock_key)) == 'table' or forbidden
  end
  return forbidden
end

if string.find(held, GROUP_ID) then
  signal_all(waiting_key)
else
  signal(waiting_key)
end
return found
