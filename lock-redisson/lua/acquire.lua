-- Generated from LockScripts.ACQUIRE. Edit that constant, not this file. This line is not sent.
-- Acquires a lock. Returns the fencing token as text, or else a number: the holder's remaining TTL in ms,
-- NO_TIME for a group of readers, or FOREIGN_HOLDER minus the TTL for a holder that will not signal its release.
-- FOREIGN_COMPANION and TOKENS_USED_UP refuse the request.
local lock_key, companion_key = KEYS[1], KEYS[2]
local owner, ttl, label, ttl_plus_retention = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

local NO_TIME, FOREIGN_HOLDER = -1, -1000
local FOREIGN_COMPANION, TOKENS_USED_UP = -10, -11

-- Returns "token owner label" of the last grant, false for a missing key, and '' for a key of another type.
local function companion()
  local value = redis.pcall('get', companion_key)
  if type(value) ~= 'table' then
    return value
  end
  return string.find(value.err, 'WRONGTYPE', 1, true) and '' or redis.call('get', companion_key)
end

local kind = redis.call('type', lock_key).ok

local again = kind == 'hash' and redis.call('hexists', lock_key, owner) == 1
if kind ~= 'none' and not again then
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

  -- A hash with one field is a lease or an RLock, which both signal their release.
  local function holder_reply()
    local left, size = remaining_ttl(), kind == 'hash' and redis.pcall('hlen', lock_key)
    local signals = size == 1 or type(size) == 'table'
    return (signals or type(left) == 'table') and left or FOREIGN_HOLDER - left
  end

  local GROUP_SUFFIX = '-0000-0000-0000-000000000000:0' -- follows the id in the field of a group of readers
  local group = string.match(companion() or '', '^%d+ (%x+) readers')
  local is_group = group and is_held_by(group .. GROUP_SUFFIX)

  write_nothing()
  return is_group and NO_TIME or holder_reply()
end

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

return token_text
