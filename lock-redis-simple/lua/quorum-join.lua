-- Generated from QuorumScripts.JOIN. Edit that constant, not this file. This line is not sent.
-- Acquires a lock on one node of a quorum, or takes it over from the giver unless that is empty.
-- Returns {token, incarnation id, its age in us, the clock in us, previous owner} as text, or a number as acquire.lua does.
-- The channel and the command that adds it to the waiting list are present only if the caller waits.
local lock_key, companion_key, waiting_key, incarnation_key = KEYS[1], KEYS[2], KEYS[3], KEYS[4]

local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones
local new_id = table.remove(ARGV)
local owner, ttl, label, giver, channel, push = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5], ARGV[6]

local NO_TIME, FOREIGN_HOLDER = -1, -1000
local FOREIGN_COMPANION, TOKENS_USED_UP = -10, -11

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

local FOREIGN_INCARNATION = -12

local function text(number)
  return string.format('%.0f', number)
end

-- Returns the random id of the server's data, and the time since when the data exists. Writes both on an empty server.
local function incarnation(key, id_if_new, now)
  local stored = read(key)
  if not stored then
    redis.call('set', key, id_if_new .. ' ' .. text(now))
    return id_if_new, now
  end
  return string.match(stored, '^([%w-]+) (%d+)$')
end

local held = read(lock_key)
if held and held ~= owner and (giver == '' or held ~= giver) then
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

  read(lock_key, 'getex')
  local left = redis.call('pttl', lock_key)
  if channel then
    add_waiter(channel, push)
  end
  local is_owner_token = #held == 32 and not string.find(held, '%X')
  return is_owner_token and left or FOREIGN_HOLDER - left
end

-- The fencing token is the time in microseconds, or one more than the last token if that is larger.
-- A repeated request keeps its token if it has got one, and does not shorten its TTL.
local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
local token, left = now, ttl
local companion = read(companion_key)
if companion then
  local last_token, last_owner = string.match(companion, '^(%d+) (%x+) ')
  if not last_token then
    return FOREIGN_COMPANION
  end
  token = tonumber(last_token)
  if held ~= owner or last_owner ~= string.sub(owner, 1, 8) then
    token = math.max(token + 1, now)
  end
end
if held == owner then
  left = string.format('%.0f', math.max(left, redis.call('pttl', lock_key)))
end
if token >= 2 ^ 53 then
  return TOKENS_USED_UP
end

local id, since = incarnation(incarnation_key, new_id, now)
if not id then
  return FOREIGN_INCARNATION
end

-- The companion is written first, so a refusal of the second write only leaves a gap in the tokens.
local token_text = string.format('%.0f', token)
local companion_ttl = string.format('%.0f', math.max(left, math.ceil((token - now) / 1000)) + retention)
redis.call('set', companion_key, token_text .. ' ' .. string.sub(owner, 1, 8) .. ' ' .. label, 'px', companion_ttl)
redis.call('set', lock_key, owner, 'px', left)

local before = not held and 'free' or held == owner and 'own' or 'givers'
return {token_text, id, text(math.max(0, now - since)), text(now), before}
