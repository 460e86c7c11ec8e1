-- Generated from LockScripts.HAND_OVER. Edit that constant, not this file. This line is not sent.
-- Passes a lock from the giver to a new owner.
-- Returns the fencing token as text, the remaining TTL in ms of another holder, or NO_TIME if the lock is free.
local lock_key, companion_key = KEYS[1], KEYS[2]
local owner, ttl, label, giver = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones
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

local held = read(lock_key)
if not held then
  read(lock_key, 'getex')
  return NO_TIME
end
if held ~= owner and held ~= giver then
  read(lock_key, 'getex')
  return redis.call('pttl', lock_key)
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

-- The companion is written first, so a refusal of the second write only leaves a gap in the tokens.
local token_text = string.format('%.0f', token)
local companion_ttl = string.format('%.0f', math.max(left, math.ceil((token - now) / 1000)) + retention)
redis.call('set', companion_key, token_text .. ' ' .. string.sub(owner, 1, 8) .. ' ' .. label, 'px', companion_ttl)
redis.call('set', lock_key, owner, 'px', left)

return token_text
