-- Generated from SharedScripts.TOKENS. Edit that constant, not this file. This line is not sent.
-- Gives fencing tokens to locks for which a SET NX has just been sent. The replies are those of acquire.lua.
-- KEYS: the locks, then their companions. ARGV: the owners, the label, and the TTL of a companion.
local count = #KEYS / 2
local label, companion_ttl = ' ' .. ARGV[count + 1], ARGV[count + 2]
local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
local token = string.format('%.0f', now)
local replies = {count, token}

local NO_TIME, FOREIGN_HOLDER = -1, -1000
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

-- An ACL or the server may lack MGET and EXISTS. Redis 7 answers this question without an entry in its ACL LOG.
local function may(command)
  local is_known, is_permitted = pcall(redis.acl_check_cmd, command, KEYS[1])
  return is_known and is_permitted
end

-- Returns the values of the first keys, with false for a missing key and for one of another type.
local function read_first(number)
  if may('mget') then
    return redis.call('mget', unpack(KEYS, 1, number))
  end
  local values = {}
  for i = 1, number do
    local value = redis.pcall('get', KEYS[i])
    values[i] = type(value) == 'string' and value
  end
  return values
end

local function answer(position, reply)
  replies[#replies + 1] = position
  replies[#replies + 1] = reply
end

-- Returns whether the time is the next token. A companion that names this owner belongs to an earlier copy of the request.
local function is_next(companion, owner_digits)
  local last_token, last_owner = string.match(companion, '^(%d+) (%x+) ')
  return last_token and tonumber(last_token) < now and last_owner ~= owner_digits
end

local values = read_first(#KEYS)
for i = 1, count do
  local held, companion_key, companion = values[i], KEYS[count + i], values[count + i]
  if held == ARGV[i] then
    local owner_digits = string.sub(held, 1, 8)
    local is_plain = now < 2 ^ 53 and (not companion or is_next(companion, owner_digits))
    -- NX fails for a companion of another type, which looks like a missing one.
    local condition = companion and 'xx' or 'nx'
    if not (is_plain and redis.call('set', companion_key, token .. ' ' .. owner_digits .. label, 'px', companion_ttl, condition)) then
      answer(i, false)
    end
  elseif not held or string.find(held, GROUP_ID) then
    answer(i, false)
  else
    local left = redis.call('pttl', KEYS[i])
    -- A holder that the companion does not name belongs to another program, and will not signal its release.
    local is_known = string.match(read(companion_key) or '', '^%d+ (%x+) ') == string.sub(held, 1, 8)
    local reply = is_known and left or FOREIGN_HOLDER - left
    answer(i, is_known and reply) -- another batch may be about to write the companion
  end
end

return replies
