-- Generated from ReadScripts.RESTORE. Edit that constant, not this file. This line is not sent.
-- Writes back a reader that the server may have forgotten.
local lock_key, companion_key = KEYS[1], KEYS[2]
local owner, ttl, token_text, retention = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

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

local function is_held_by(field)
  return kind == 'hash' and redis.call('hexists', lock_key, field) == 1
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
if field and not (is_same_grant and group) then
  redis.call('hdel', lock_key, field)
end

-- The reader joins its group if another member has written that back, and starts it otherwise.
if not (is_same_grant and group) then
  group, entries = is_same_grant and last_owner or string.sub(owner, 1, 8), ''
end
if not is_same_grant then
  grant = token_text .. ' ' .. group .. ' readers'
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

own = math.max(own or 0, millis + ttl)
local companion_ttl = math.max(last, own, math.ceil(token / 1000)) - millis + retention
redis.call('set', companion_key, grant, 'px', string.format('%.0f', companion_ttl))
store_members(own)

return RESTORED
