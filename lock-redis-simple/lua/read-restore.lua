-- Generated from ReadScripts.RESTORE. Edit that constant, not this file. This line is not sent.
-- Writes back a reader that the server may have forgotten.
local lock_key, companion_key = KEYS[1], KEYS[2]
local owner, ttl, token_text = ARGV[1], ARGV[2], ARGV[3]

local retention = tonumber(table.remove(ARGV)) -- the last argument, after any optional ones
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
local holder = held and string.sub(held, 1, 8)

-- A lease never replaces a later grant, nor the lock of another program. It replaces an earlier one from a snapshot.
local RESTORED, TAKEN = 1, 0
local token, grant = tonumber(token_text), companion()
local last_token, last_owner = string.match(grant or '0 0 ', '^(%d+) (%x+) ')
local is_foreign = holder and holder ~= last_owner and holder ~= string.sub(owner, 1, 8)
if not last_token or tonumber(last_token) > token or is_foreign then
  return TAKEN
end
local is_same_grant = tonumber(last_token) == token

local GROUP_ID = '^(%x+) shared %x+=%d' -- matches the value of a lock that readers hold
local group = held and string.match(held, GROUP_ID)
local entries = group and held or ''

local function store(members, expiry)
  redis.call('set', lock_key, group .. ' shared ' .. members, 'pxat', expiry)
end

-- The reader joins its group if another member has written that back, and starts it otherwise.
if not (is_same_grant and group) then
  group, entries = is_same_grant and last_owner or string.sub(owner, 1, 8), ''
end
if not is_same_grant then
  grant = token_text .. ' ' .. group .. ' readers'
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

own = math.max(own or 0, millis + ttl)
local companion_ttl = math.max(last, own, math.ceil(token / 1000)) - millis + retention
redis.call('set', companion_key, grant, 'px', string.format('%.0f', companion_ttl))
store_members(own)

return RESTORED
