-- Generated from LockScripts.HAND_OVER. Edit that constant, not this file. This line is not sent.
-- Passes a lock from the giver to a new owner.
-- Returns the fencing token as text, the remaining TTL in ms of another holder, or NO_TIME if the lock is free.
local lock_key, companion_key = KEYS[1], KEYS[2]
local owner, ttl, label, ttl_plus_retention, giver = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

local NO_TIME, FOREIGN_HOLDER = -1, -1000
local FOREIGN_COMPANION, TOKENS_USED_UP = -10, -11

local kind = redis.call('type', lock_key).ok

local function is_held_by(field)
  return kind == 'hash' and redis.call('hexists', lock_key, field) == 1
end

-- Deletes a field that does not exist. A replica refuses that, so it cannot answer from outdated data.
local function write_nothing()
  local done = redis.pcall('hdel', lock_key, 'polylock\3')
  if type(done) == 'table' and not string.find(done.err, 'WRONGTYPE', 1, true) then
    redis.call('hdel', lock_key, 'polylock\3')
  end
end

-- An object without an expiry is no lock, and the reply is then a list with its type.
local function remaining_ttl()
  local left = redis.call('pttl', lock_key)
  return left == -1 and {kind} or left
end

-- Returns "token owner label" of the last grant, false for a missing key, and '' for a key of another type.
local function companion()
  local value = redis.pcall('get', companion_key)
  if type(value) ~= 'table' then
    return value
  end
  return string.find(value.err, 'WRONGTYPE', 1, true) and '' or redis.call('get', companion_key)
end

local given, again = is_held_by(giver), is_held_by(owner)
if not given and not again then
  write_nothing()
  return kind == 'none' and NO_TIME or remaining_ttl()
end
redis.call('hdel', lock_key, 'polylock\3') -- fails now if HDEL is not permitted: the giver is deleted after the grant

-- The fencing token is the time in microseconds, or one more than the last token if that is larger.
-- A repeated request keeps its token, and does not shorten its TTL.
local time = redis.call('time')
local token_text, left, keep = time[1] .. string.sub('00000' .. time[2], -6), ttl, ttl_plus_retention
local now = tonumber(token_text)
local token = now
local value = companion()
if value then
  token = tonumber(string.match(value, '^(%d+) %x+ '))
  if not token then
    return FOREIGN_COMPANION
  end
  token = again and token or math.max(token + 1, now)
end
if token >= 2 ^ 53 then
  return TOKENS_USED_UP
end
if again then
  left = string.format('%.0f', math.max(left, redis.call('pttl', lock_key)))
end
if again or token > now then
  token_text = string.format('%.0f', token)
  keep = string.format('%.0f', math.max(left, math.ceil((token - now) / 1000)) + (ttl_plus_retention - ttl))
end

-- The companion is written first, so a refusal of a later write only leaves a gap in the tokens.
redis.call('set', companion_key, token_text .. ' ' .. string.sub(owner, 1, 8) .. ' ' .. label, 'px', keep)
redis.call('hset', lock_key, owner, '1')
local expires = redis.pcall('pexpire', lock_key, left)
if type(expires) == 'table' then
  if not again then
    redis.call('hdel', lock_key, owner) -- the lock would never end
  end
  return expires
end

if given then
  redis.call('hdel', lock_key, giver)
end
return token_text
