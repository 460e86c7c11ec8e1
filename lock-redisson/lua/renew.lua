-- Generated from LockScripts.RENEW. Edit that constant, not this file. This line is not sent.
-- Renews one or more locks, all or none. Returns HELD, or the state of the first lock that is not held.
-- KEYS: the lock and the companion of each lease. ARGV: the owner of each lease, the TTL and the retention in ms.
local leases = #KEYS / 2
local ttl, retention = ARGV[leases + 1], ARGV[leases + 2]

local HELD, ABSENT, OTHER_OWNER = 1, 0, -1
local TAKEN_BY_READ_WRITE_LOCK = -3 -- an RReadWriteLock has added its field 'mode'

for i = 1, leases do
  local lock_key, owner = KEYS[2 * i - 1], ARGV[i]
  if redis.pcall('hexists', lock_key, owner) ~= 1 or redis.call('hexists', lock_key, 'mode') == 1 then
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

    local is_own = is_held_by(owner)
    write_nothing()
    return is_own and TAKEN_BY_READ_WRITE_LOCK or kind == 'none' and ABSENT or OTHER_OWNER
  end
end

-- Each companion must outlast its lease by the retention. It gets a little more, which saves most renewals this write.
local keep, extended = ttl + retention, false
for i = 2, #KEYS, 2 do
  local companion_key = KEYS[i]
  local companion_ttl = redis.call('pttl', companion_key)
  if companion_ttl >= 0 and companion_ttl < keep then
    extended = extended or string.format('%.0f', keep + math.min(retention / 6, 600000))
    redis.call('pexpire', companion_key, extended)
  end
end

-- Never shortens an expiry. Always writes, because replicas acknowledge only what was written.
local ttl_number = tonumber(ttl)
for i = 1, #KEYS, 2 do
  local lock_key = KEYS[i]
  local left = redis.call('pttl', lock_key)
  redis.call('pexpire', lock_key, left > ttl_number and string.format('%.0f', left) or ttl)
end
return HELD
