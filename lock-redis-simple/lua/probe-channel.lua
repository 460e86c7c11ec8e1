-- Generated from LockScripts.PROBE_CHANNEL. Edit that constant, not this file. This line is not sent.
-- Publishes an empty message, unless the server is a replica. Returns the number of subscribers.
local any_key, channel = KEYS[1], ARGV[1]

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

read(any_key, 'getex')
return redis.call('publish', channel, '')
