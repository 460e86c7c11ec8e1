-- Generated from QuorumScripts.READ_INCARNATION. Edit that constant, not this file. This line is not sent.
-- Returns {incarnation id, its age in us, the clock in us} as text. First stores a new start time, unless that is empty.
-- The persistence is empty if the server does not tell it.
local incarnation_key, process_key = KEYS[1], KEYS[2]
local new_start, new_id, persistence = ARGV[1], ARGV[2], ARGV[3]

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

-- A restart may have lost the last writes. So the data counts from it, unless the former process has kept each write.
-- The process key has the id of the process, or DURABLE. Data without that key stays as old as it is.
local DURABLE = 'durable'
local stored = read(incarnation_key)
local stored_since = stored and string.match(stored, '^[%w-]+ (%d+)$')
if stored and not stored_since then
  return FOREIGN_INCARNATION
end
local info = redis.pcall('info', 'server')
local process, uptime = string.match(type(info) == 'string' and info or '', 'run_id:(%x+).*uptime_in_seconds:(%-?%d+)')
local former = read(process_key)
if process and former and former ~= process and former ~= DURABLE then
  local time = redis.call('time')
  local start = (time[1] - math.max(0, uptime - 1)) * 1000000 + time[2]
  redis.call('set', incarnation_key, new_id .. ' ' .. text(math.max(stored_since or 0, start)))
end
if persistence == DURABLE or (persistence == '' and former == DURABLE) then
  process = DURABLE
end
if process and process ~= former then
  redis.call('set', process_key, process)
elseif not process and former == DURABLE then
  redis.call('del', process_key)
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
