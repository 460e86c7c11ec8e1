-- Generated from LockScripts.RENEW. Edit that constant, not this file. This line is not sent.
-- Renews one or more locks, all or none. Returns HELD, or the state of the first lock that is not held.
-- KEYS: the lock and the companion of each lease. ARGV: the owner of each lease, the TTL and the retention in ms.

local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones
local ttl = ARGV[#ARGV]
local HELD, ABSENT, OTHER_OWNER = 1, 0, -1
local slack = math.min(retention / 6, 600000) -- the companion may last this much longer than needed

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

for i = 1, #KEYS / 2 do
  local lock_key, owner = KEYS[2 * i - 1], ARGV[i]
  local held = read(lock_key, 'getex')
  if held ~= owner then
    return held and OTHER_OWNER or ABSENT
  end
end

-- Each companion must outlast its lease by the retention. The slack saves most renewals this write.
local ttl_number, extended = tonumber(ttl), false
for i = 2, #KEYS, 2 do
  local companion_key = KEYS[i]
  local companion_left = redis.call('pttl', companion_key)
  if companion_left >= 0 and companion_left < ttl_number + retention then
    extended = extended or string.format('%.0f', ttl_number + retention + slack)
    redis.call('pexpire', companion_key, extended)
  end
end

-- Never shortens an expiry. Writes even if the lock lasts long enough, because that expiry may not have reached a replica,
-- and WAIT covers only the writes of its own connection.
for i = 1, #KEYS, 2 do
  local lock_key = KEYS[i]
  local left = redis.call('pttl', lock_key)
  redis.call('pexpire', lock_key, left > ttl_number and string.format('%.0f', left) or ttl)
end
return HELD
