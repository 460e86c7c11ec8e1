-- Generated from LockScripts.RESTORE. Edit that constant, not this file. This line is not sent.
-- Writes back a lease that the server may have forgotten, with its token and its remaining time.
local lock_key, companion_key = KEYS[1], KEYS[2]
local owner, ttl, token_text, retention, label = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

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

-- Returns "token owner label" of the last grant, false for a missing key, and '' for a key of another type.
local function companion()
  local value = redis.pcall('get', companion_key)
  if type(value) ~= 'table' then
    return value
  end
  return string.find(value.err, 'WRONGTYPE', 1, true) and '' or redis.call('get', companion_key)
end

-- The only field of the lock. It is empty for another object, and for a user who may not read it.
local field = is_held_by(owner) and owner
if not field and kind ~= 'none' then
  local fields = redis.pcall('hkeys', lock_key)
  field = #fields == 1 and fields[1] or ''
end
local holder = field and string.sub(field, 1, 8)

-- A lease never replaces a later grant, nor the lock of another program. It replaces an earlier one from a snapshot.
local RESTORED, TAKEN = 1, 0
local token, grant = tonumber(token_text), companion()
local last_token, last_owner = string.match(grant or '0 0 ', '^(%d+) (%x+) ')
local is_foreign = holder and holder ~= last_owner and holder ~= string.sub(owner, 1, 8)
if not last_token or tonumber(last_token) > token or is_foreign then
  return TAKEN
end
local is_same_grant = tonumber(last_token) == token

write_nothing() -- after this first write, a full server accepts the others
local again = field == owner
if field and not again then
  redis.call('hdel', lock_key, field)
end
local time = redis.call('time')
local left = string.format('%.0f', math.max(ttl, again and redis.call('pttl', lock_key) or 0))
local keep = string.format('%.0f', math.max(left, math.ceil((token - time[1] * 1000000 - time[2]) / 1000)) + retention)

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

return RESTORED
