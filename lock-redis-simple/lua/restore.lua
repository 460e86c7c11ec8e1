-- Generated from LockScripts.RESTORE. Edit that constant, not this file. This line is not sent.
-- Writes back a lease that the server may have forgotten, with its token and its remaining time.
local lock_key, companion_key = KEYS[1], KEYS[2]
local owner, ttl, token_text, label = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones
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

local function companion()
  return read(companion_key)
end

local held = read(lock_key, 'getex') -- after this first write, a full server accepts SET
local holder = held and string.sub(held, 1, 8)

-- A lease never replaces a later grant, nor the lock of another program. It replaces an earlier one from a snapshot.
local RESTORED, TAKEN = 1, 0
local token, grant = tonumber(token_text), companion()
local last_token, last_owner = string.match(grant or '0 0 ', '^(%d+) (%x+) ')
local is_foreign = holder and holder ~= last_owner and holder ~= string.sub(owner, 1, 8)
if not last_token or tonumber(last_token) > token or is_foreign then
  return TAKEN
end
local is_same_grant = tonumber(last_token) == token

local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
local left = string.format('%.0f', math.max(ttl, held == owner and redis.call('pttl', lock_key) or 0))

local companion_ttl = string.format('%.0f', math.max(left, math.ceil((token - now) / 1000)) + retention)
redis.call('set', companion_key, token_text .. ' ' .. string.sub(owner, 1, 8) .. ' ' .. label, 'px', companion_ttl)

redis.call('set', lock_key, owner, 'px', left)
return RESTORED
