-- Generated from SharedScripts.RELEASES. Edit that constant, not this file. This line is not sent.
-- Releases locks whose companions need no shortening. The replies are those of release.lua.
-- KEYS: the locks, then their waiting lists. ARGV: the owners.
local count = #ARGV

local HELD, ABSENT, OTHER_OWNER = 1, 0, -1
local HELD_UNSIGNALLED = 2 -- the user may not publish

local replies = {count, HELD}

-- An ACL or the server may lack MGET and EXISTS. Redis 7 answers this question without an entry in its ACL LOG.
local function may(command)
  local is_known, is_permitted = pcall(redis.acl_check_cmd, command, KEYS[1])
  return is_known and is_permitted
end

-- Returns the values of the first keys, with false for a missing key and for one of another type.
local function read_first(number)
  if may('mget') then
    return redis.call('mget', unpack(KEYS, 1, number))
  end
  local values = {}
  for i = 1, number do
    local value = redis.pcall('get', KEYS[i])
    values[i] = type(value) == 'string' and value
  end
  return values
end

local function answer(position, reply)
  replies[#replies + 1] = position
  replies[#replies + 1] = reply
end

local values, held, positions = read_first(count), {}, {}
for i = 1, count do
  local key = KEYS[i]
  if values[i] == ARGV[i] and not positions[key] then
    held[#held + 1], positions[key] = key, i
  else
    answer(i, false)
  end
end
local is_awaited = not may('exists') or redis.call('exists', unpack(KEYS, count + 1)) > 0
if #held > 0 then
  redis.call('del', unpack(held))
end
if not is_awaited then
  return replies
end

for _, lock_key in ipairs(held) do
  local waiting_key, own_channel = KEYS[count + positions[lock_key]], false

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

  local forbidden, signalled = signal(waiting_key, own_channel)
  local is_backend = signalled and string.find(signalled, '^polylock:')
  local reply = is_backend and signalled or forbidden and HELD_UNSIGNALLED or HELD
  answer(positions[lock_key], reply)
end

return replies
