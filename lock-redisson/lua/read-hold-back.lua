-- Generated from ReadScripts.HOLD_BACK. Edit that constant, not this file. This line is not sent.
-- Holds back new readers for ttl ms, if a group holds the lock. The first argument and the reply are not used.
-- Uses only commands that a plain lock uses.
local lock_key, companion_key = KEYS[1], KEYS[2]
local ttl = ARGV[2]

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

local GROUP_SUFFIX = '-0000-0000-0000-000000000000:0' -- follows the id in the field of a group of readers
local group = string.match(companion() or '', '^%d+ (%x+) readers')
local is_group = group and is_held_by(group .. GROUP_SUFFIX)

write_nothing()
if is_group then
  -- The mark is part of the companion, so the next exclusive grant removes it.
  local grant, mark = string.match(companion() or '', '^(%d+ %x+ readers)%D*(%d*)$')
  if grant then
    local time = redis.call('time')
    local ends = math.max(tonumber(mark) or 0, time[1] * 1000 + math.floor(time[2] / 1000) + ttl)
    redis.call('set', companion_key, grant .. ', held back until ' .. string.format('%.0f', ends), 'keepttl')
  end
end

return 0
