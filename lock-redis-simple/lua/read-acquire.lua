-- Generated from ReadScripts.ACQUIRE. Edit that constant, not this file. This line is not sent.
-- Starts or joins a group of readers. Returns the fencing token as text, or a number as acquire.lua does.
-- If readers are held back or the group is full, the number is the time in ms until a retry.
-- The channel and the command that adds it to the waiting list are present only if the caller waits.
local lock_key, companion_key, waiting_key = KEYS[1], KEYS[2], KEYS[3]

local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones
local owner, ttl, channel, push = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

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

local function companion()
  return read(companion_key)
end

local function contended(reply)
  read(lock_key, 'getex')
  if channel then
    add_waiter(channel, push)
  end
  return reply
end

local held = read(lock_key)
local GROUP_ID = '^(%x+) shared %x+=%d' -- matches the value of a lock that readers hold
local group = held and string.match(held, GROUP_ID)
local entries = group and held or ''

local function store(members, expiry)
  redis.call('set', lock_key, group .. ' shared ' .. members, 'pxat', expiry)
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

if held and not group then
  local left = redis.call('pttl', lock_key)
  -- A holder that the companion does not name belongs to another program, and will not signal its release.
  local is_known = string.match(read(companion_key) or '', '^%d+ (%x+) ') == string.sub(held, 1, 8)
  local reply = is_known and left or FOREIGN_HOLDER - left

  return contended(reply)
end

-- A new reader is refused while a writer holds readers back, or while the group is full.
local MAX_READERS, RETRY_WHEN_FULL = 256, 100
local grant = companion()
local digits, id = string.match(grant or '', '^(%d+) (%x+) ')
if grant and not digits then
  return FOREIGN_COMPANION
end
if not own then
  local mark = tonumber(string.match(grant or '', '^%d+ %x+ readers, held back until (%d+)$') or 0)
  if mark >= millis then
    return contended(math.max(1, mark - millis))
  elseif #others >= MAX_READERS then
    return contended(RETRY_WHEN_FULL)
  end
end

-- All readers of a group share one fencing token. The companion is written first, so that a full server refuses the grant.
local starts = not own and #others == 0
local token = tonumber(digits or 0)
group = group or string.sub(owner, 1, 8)
if starts or id ~= group then
  token = math.max(token + 1, now)
  grant = string.format('%.0f', token) .. ' ' .. group .. ' readers'
end
if token >= 2 ^ 53 then
  return TOKENS_USED_UP
end
own = math.max(own or 0, millis + ttl)
local companion_ttl = math.max(last, own, math.ceil(token / 1000)) - millis + retention
redis.call('set', companion_key, grant, 'px', string.format('%.0f', companion_ttl))
store_members(own)

-- The readers that wait in other processes can join a new group.
if starts then
  -- Publishes the release to the first channel of the list that has a subscriber, and removes the channels up to it.
  -- own is the caller's channel if it waits too. It is the last choice and moves to the end, so that backends take turns.
  -- Returns whether a missing permission prevented the message, and the channel of the list that has received it.
  local function signal(list, own)
    if own then
      redis.pcall('lrem', list, 1, own)
    end
    local first = redis.pcall('lpop', list)
    if type(first) == 'table' or not (first or own) then
      return false
    end
    local function publish(channel)
      local sharded = string.find(channel, '{', 1, true)
      return redis.pcall(sharded and 'spublish' or 'publish', channel, lock_key)
    end
    local forbidden = false
    while type(first) == 'string' do
      local receivers = publish(first)
      forbidden = type(receivers) == 'table'
      if receivers ~= 0 then
        break
      end
      first = redis.pcall('lpop', list)
    end
    if own then
      if type(first) ~= 'string' then
        publish(own)
      end
      redis.pcall('rpush', list, own)
    elseif type(first) ~= 'string' then
      return forbidden
    end
    redis.pcall('pexpire', list, 10000)
    return forbidden, not forbidden and type(first) == 'string' and first
  end

  -- Publishes to all channels, and keeps the list. Without the permission to read the list, signals only the first.
  local function signal_all(list)
    local waiting = redis.pcall('lrange', list, 0, -1)
    if waiting.err then
      return signal(list)
    end
    local forbidden = false
    for _, channel in ipairs(waiting) do
      local sharded = string.find(channel, '{', 1, true)
      forbidden = type(redis.pcall(sharded and 'spublish' or 'publish', channel, lock_key)) == 'table' or forbidden
    end
    return forbidden
  end

  signal_all(waiting_key)
end

return string.format('%.0f', token)
