-- Generated from ReadScripts.HOLD_BACK. Edit that constant, not this file. This line is not sent.
-- Holds back new readers for ttl ms, if a group holds the lock. The first argument and the reply are not used.
local lock_key, companion_key = KEYS[1], KEYS[2]
local ttl = ARGV[2]

local GROUP_ID = '^(%x+) shared %x+=%d' -- matches the value of a lock that readers hold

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
if held and string.find(held, GROUP_ID) then
  -- The mark is part of the companion, so the next exclusive grant removes it.
  local grant, mark = string.match(companion() or '', '^(%d+ %x+ readers)%D*(%d*)$')
  if grant then
    local time = redis.call('time')
    local ends = math.max(tonumber(mark) or 0, time[1] * 1000 + math.floor(time[2] / 1000) + ttl)
    redis.call('set', companion_key, grant .. ', held back until ' .. string.format('%.0f', ends), 'keepttl')
  end
end

return 0
