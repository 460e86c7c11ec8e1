-- Generated from QuorumScripts.CONFIRM. Edit that constant, not this file. This line is not sent.
-- Stores the fencing token that a quorum has agreed on. FORGOTTEN means that the server has lost its data since the join.
local lock_key, companion_key, incarnation_key = KEYS[1], KEYS[2], KEYS[3]
local owner, token_text, label, max_skew_us, id_at_join = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones
local CONFIRMED, NOT_OWNER, OUTDATED, AHEAD_OF_CLOCK, FORGOTTEN = 1, 0, -1, -2, -3
local FOREIGN_COMPANION, TOKENS_USED_UP = -10, -11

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

if read(lock_key) ~= owner then
  return NOT_OWNER
end
local token = tonumber(token_text)
local companion = read(companion_key)
local stored = companion and tonumber(string.match(companion, '^(%d+) %x+ '))
if companion and not stored then
  return FOREIGN_COMPANION
end
local incarnation = read(incarnation_key)
if not companion or not incarnation or string.match(incarnation, '^[%w-]+') ~= id_at_join then
  return FORGOTTEN
end
if stored > token then
  return OUTDATED
end
local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
if token - now > tonumber(max_skew_us) then
  return AHEAD_OF_CLOCK
end
local left = redis.call('pttl', lock_key)

local companion_ttl = string.format('%.0f', math.max(left, math.ceil((token - now) / 1000)) + retention)
redis.call('set', companion_key, token_text .. ' ' .. string.sub(owner, 1, 8) .. ' ' .. label, 'px', companion_ttl)

return CONFIRMED
