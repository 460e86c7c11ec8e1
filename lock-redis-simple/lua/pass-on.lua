-- Generated from LockScripts.PASS_ON. Edit that constant, not this file. This line is not sent.
-- Signals the next waiting backend if the lock is free, because the last one no longer needs it or does not respond.
local lock_key, waiting_key = KEYS[1], KEYS[2]
local NOT_SIGNALLED, SIGNALLED = 0, 1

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

if read(lock_key) then
  return NOT_SIGNALLED
end
local _, signalled = signal(waiting_key)
return signalled and SIGNALLED or NOT_SIGNALLED
