-- Generated from ReadScripts.RELEASE. Edit that constant, not this file. This line is not sent.
-- Removes a reader. Returns HELD if others remain, and GROUP_ENDED if the lock is free now. The second argument is not used.
local lock_key, companion_key = KEYS[1], KEYS[2]
local owner, retention, publish, channel = ARGV[1], tonumber(ARGV[3]), ARGV[4], ARGV[5]

local GROUP_ENDED = 2
local HELD, ABSENT, OTHER_OWNER = 1, 0, -1
local HELD_UNSIGNALLED = -2 -- the user may not publish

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

-- The first PEXPIREAT fails before HSET could create a lock that never expires. After it, a full server accepts the HSET.
local function store(members, expiry)
  redis.call('pexpireat', lock_key, expiry)
  redis.call('hset', lock_key, group .. GROUP_SUFFIX, members)
  redis.call('pexpireat', lock_key, expiry)
end

-- Each reader has an entry OWNER=END. own is the caller's end, and last is the latest end of the others.
local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
local millis = math.floor(now / 1000)
local own, others, last = false, {}, 0
for entry, reader, digits in string.gmatch(entries, '((%x+)=(%d+))') do
  local ends = tonumber(digits)
  if ends >= millis and reader == owner then
    own = ends
  elseif ends >= millis then
    others[#others + 1] = entry
    last = math.max(last, ends)
  end
end
local function store_members(own_end)
  if own_end then
    others[#others + 1] = owner .. '=' .. string.format('%.0f', own_end)
  end
  store(table.concat(others, ' '), string.format('%.0f', math.max(last, own_end or 0)))
end

if not own then
  write_nothing()
  return kind == 'none' and ABSENT or OTHER_OWNER
end
local others_remain = #others > 0
if others_remain then
  store_members()
  retention = retention + last - millis
else
  redis.call('hdel', lock_key, group .. GROUP_SUFFIX)
end

-- A lease that ends much earlier than its TTL shortens its companion. An error there must not change the reply about the lock.
local companion_ttl = redis.pcall('pttl', companion_key)
if type(companion_ttl) == 'number' and companion_ttl > retention + math.min(retention / 2, 900000) then
  pcall(function()
    local token = string.match(redis.call('get', companion_key), '^(%d+) %x+ ')
    if token then
      local time = redis.call('time')
      local keep = math.max(0, math.ceil((token - time[1] * 1000000 - time[2]) / 1000)) + retention
      if keep < companion_ttl then
        redis.call('pexpire', companion_key, string.format('%.0f', keep))
      end
    end
  end)
end

-- Publishes the release, unless the command is empty. Returns the number of receivers, or the error of Redis.
local function signal(command, to)
  return command == '' and 0 or redis.pcall(command, to, '0')
end

if others_remain then
  return HELD
end
return type(signal(publish, channel)) == 'table' and HELD_UNSIGNALLED or GROUP_ENDED
