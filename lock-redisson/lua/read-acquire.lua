-- Generated from ReadScripts.ACQUIRE. Edit that constant, not this file. This line is not sent.
-- Starts or joins a group of readers. Returns the same as acquire.lua.
-- If readers are held back or the group is full, the number is the time in ms until a retry.
local lock_key, companion_key = KEYS[1], KEYS[2]
local owner, ttl, retention, publish, channel = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

local NO_TIME, FOREIGN_HOLDER = -1, -1000
local FOREIGN_COMPANION, TOKENS_USED_UP = -10, -11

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

-- Returns "token owner label" of the last grant, false for a missing key, and '' for a key of another type.
local function companion()
  local value = redis.pcall('get', companion_key)
  if type(value) ~= 'table' then
    return value
  end
  return string.find(value.err, 'WRONGTYPE', 1, true) and '' or redis.call('get', companion_key)
end

local function contended(reply)
  write_nothing()
  return reply
end

if kind ~= 'none' and not group then
  -- An object without an expiry is no lock, and the reply is then a list with its type.
  local function remaining_ttl()
    local left = redis.call('pttl', lock_key)
    return left == -1 and {kind} or left
  end

  -- A hash with one field is a lease or an RLock, which both signal their release.
  local function holder_reply()
    local left, size = remaining_ttl(), kind == 'hash' and redis.pcall('hlen', lock_key)
    local signals = size == 1 or type(size) == 'table'
    return (signals or type(left) == 'table') and left or FOREIGN_HOLDER - left
  end

  return contended(holder_reply())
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

-- Publishes the release, unless the command is empty. Returns the number of receivers, or the error of Redis.
local function signal(command, to)
  return command == '' and 0 or redis.pcall(command, to, '0')
end

if starts or id ~= group then
  signal(publish, channel) -- the readers that wait in other processes can join a new group
end
return string.format('%.0f', token)
