-- Generated from ReadScripts.RENEW. Edit that constant, not this file. This line is not sent.
-- Renews one reader. The second key is the companion.
local lock_key = KEYS[1]
local owner, ttl, retention = ARGV[1], ARGV[2], ARGV[3]

local HELD, ABSENT, OTHER_OWNER = 1, 0, -1
local GROUP_SUFFIX = '-0000-0000-0000-000000000000:0' -- follows the id in the field of a group of readers

-- Deletes a field that does not exist. A replica refuses that, so it cannot answer from outdated data.
local function write_nothing()
  local done = redis.pcall('hdel', lock_key, 'polylock\3')
  if type(done) == 'table' and not string.find(done.err, 'WRONGTYPE', 1, true) then
    redis.call('hdel', lock_key, 'polylock\3')
  end
end

local kind = redis.call('type', lock_key).ok

-- Reads a free lock too, so that a user who lacks the permissions for the release gets no grant.
local group, entries = false, ''
if (kind == 'hash' or kind == 'none') and redis.call('hlen', lock_key) <= 1 then
  local field = redis.call('hkeys', lock_key)[1] or ''
  local value = redis.call('hget', lock_key, field)
  if string.sub(field, 9) == GROUP_SUFFIX and string.find(value, '=', 1, true) then
    group, entries = string.sub(field, 1, 8), value
  end
end

-- Finds the caller's entry OWNER=END without parsing the others. own is its end, or false if that has passed.
local left = redis.call('pttl', lock_key)
local time = redis.call('time')
local millis = time[1] * 1000 + math.floor(time[2] / 1000)
local _, before_end = string.find(entries, owner .. '=', 1, true)
local digits = before_end and string.match(entries, '^%d+', before_end + 1)
local own = digits and tonumber(digits) >= millis and tonumber(digits)

if not own then
  write_nothing()
  return kind == 'none' and ABSENT or OTHER_OWNER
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

local function replace(value, expiry)
  if expiry then
    redis.call('pexpireat', lock_key, expiry)
  else
    write_nothing()
  end
  redis.call('hset', lock_key, group .. GROUP_SUFFIX, value)
end

-- Always writes, so that replicas have something to acknowledge.
own = math.max(own, millis + ttl)
local own_end = string.format('%.0f', own)
replace(string.sub(entries, 1, before_end) .. own_end .. string.sub(entries, before_end + #digits + 1),
  own - millis > left and own_end)

return HELD
