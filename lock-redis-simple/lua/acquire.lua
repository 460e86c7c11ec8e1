-- Generated from LockScripts.ACQUIRE. Edit that constant, not this file. This line is not sent.
-- Acquires a lock. Returns the fencing token as text, or else a number: the holder's remaining TTL in ms,
-- NO_TIME for a group of readers, or FOREIGN_HOLDER minus the TTL for a holder of another program.
-- FOREIGN_COMPANION and TOKENS_USED_UP refuse the request.
-- The waiting list, the channel and the command that adds it are present only if the caller waits.
local lock_key, companion_key, waiting_key = KEYS[1], KEYS[2], KEYS[3]

local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones
local owner, ttl, label, channel, push = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

local NO_TIME, FOREIGN_HOLDER = -1, -1000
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

local held = read(lock_key)
if held and held ~= owner then
  local GROUP_ID = '^(%x+) shared %x+=%d' -- matches the value of a lock that readers hold

  -- Adds a channel to the waiting list by RPUSH or LPUSH, unless it is there. Returns false, or the error of Redis.
  local function add_waiter(channel, push)
    local waiting = redis.pcall('lrange', waiting_key, 0, -1)
    if waiting.err then
      return waiting
    end
    local is_listed = false
    for _, each in ipairs(waiting) do
      is_listed = is_listed or each == channel
    end
    if not is_listed then
      local pushed = redis.pcall(push, waiting_key, channel)
      if type(pushed) ~= 'number' then
        return pushed
      end
    end
    redis.pcall('pexpire', waiting_key, string.format('%.0f', math.max(10000, redis.call('pttl', lock_key))))
    return false
  end

  read(lock_key, 'getex')
  local left = redis.call('pttl', lock_key)
  if channel then
    add_waiter(channel, push)
  end
  if string.find(held, GROUP_ID) then
    return NO_TIME
  end

  -- A holder that the companion does not name belongs to another program, and will not signal its release.
  local is_known = string.match(read(companion_key) or '', '^%d+ (%x+) ') == string.sub(held, 1, 8)
  local reply = is_known and left or FOREIGN_HOLDER - left

  return reply
end

-- The fencing token is the time in microseconds, or one more than the last token if that is larger.
-- A repeated request keeps its token if it has got one, and does not shorten its TTL.
local time = redis.call('time')
local now = time[1] * 1000000 + time[2]
local token, left = now, ttl
local companion = read(companion_key)
if companion then
  local last_token, last_owner = string.match(companion, '^(%d+) (%x+) ')
  if not last_token then
    return FOREIGN_COMPANION
  end
  token = tonumber(last_token)
  if held ~= owner or last_owner ~= string.sub(owner, 1, 8) then
    token = math.max(token + 1, now)
  end
end
if held == owner then
  left = string.format('%.0f', math.max(left, redis.call('pttl', lock_key)))
end
if token >= 2 ^ 53 then
  return TOKENS_USED_UP
end

-- The companion is written first, so a refusal of the second write only leaves a gap in the tokens.
local token_text = string.format('%.0f', token)
local companion_ttl = string.format('%.0f', math.max(left, math.ceil((token - now) / 1000)) + retention)
redis.call('set', companion_key, token_text .. ' ' .. string.sub(owner, 1, 8) .. ' ' .. label, 'px', companion_ttl)
redis.call('set', lock_key, owner, 'px', left)

return token_text
