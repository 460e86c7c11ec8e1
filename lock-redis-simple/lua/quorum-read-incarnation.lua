-- Generated from QuorumScripts.READ_INCARNATION. Edit that constant, not this file. This line is not sent.
-- Returns {incarnation id, its age in us, the clock in us} as text. First stores a new start time, unless that is empty.
local incarnation_key = KEYS[1]
local new_start, new_id = ARGV[1], ARGV[2]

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

local FOREIGN_INCARNATION = -12

local function text(number)
  return string.format('%.0f', number)
end

-- Returns the random id of the server's data, and the time since when the data exists. Writes both on an empty server.
local function incarnation(key, id_if_new, now)
  local stored = read(key)
  if not stored then
    redis.call('set', key, id_if_new .. ' ' .. text(now))
    return id_if_new, now
  end
  return string.match(stored, '^([%w-]+) (%d+)$')
end

local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
local id, since = incarnation(incarnation_key, new_id, now)
if not id then
  return FOREIGN_INCARNATION
end
if new_start ~= '' then
  since = new_start
  redis.call('set', incarnation_key, id .. ' ' .. since)
end
return {id, text(math.max(0, now - since)), text(now)}
