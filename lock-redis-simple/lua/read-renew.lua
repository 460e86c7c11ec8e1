-- Generated from ReadScripts.RENEW. Edit that constant, not this file. This line is not sent.
-- Renews one reader. The second key is the companion.
local lock_key = KEYS[1]
local owner, ttl = ARGV[1], ARGV[2]

local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones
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

local held = read(lock_key, 'getex') -- after this first write, a full server accepts SET
local GROUP_ID = '^(%x+) shared %x+=%d' -- matches the value of a lock that readers hold
local group = held and string.match(held, GROUP_ID)
local entries = group and held or ''

-- Finds the caller's entry OWNER=END without parsing the others. own is its end, or false if that has passed.
local left = redis.call('pttl', lock_key)
local time = redis.call('time')
local millis = time[1] * 1000 + math.floor(time[2] / 1000)
local _, before_end = string.find(entries, owner .. '=', 1, true)
local digits = before_end and string.match(entries, '^%d+', before_end + 1)
local own = digits and tonumber(digits) >= millis and tonumber(digits)

if not own then
  return held and OTHER_OWNER or ABSENT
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

local function replace(value, expiry)
  if expiry then
    redis.call('set', lock_key, value, 'pxat', expiry)
  else
    redis.call('set', lock_key, value, 'keepttl')
  end
end

-- Always writes, so that replicas have something to acknowledge.
own = math.max(own, millis + ttl)
local own_end = string.format('%.0f', own)
replace(string.sub(entries, 1, before_end) .. own_end .. string.sub(entries, before_end + #digits + 1),
  own - millis > left and own_end)

return HELD
