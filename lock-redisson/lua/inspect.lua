local kind = redis.call('type', KEYS[1]).ok
local function is_held_by(owner)
  return kind == 'hash' and redis.call('hexists', KEYS[1], owner) == 1
end
local function write_nothing()
  local done = redis.pcall('hdel', KEYS[1], 'polylock\3')
  if type(done) == 'table' and not string.find(done.err, 'WRONGTYPE', 1, true) then
    redis.call('hdel', KEYS[1], 'polylock\3')
  end
end
local function remaining_ttl()
  local left = redis.call('pttl', KEYS[1])
  return left == -1 and {kind} or left -- a lock always expires
end
local function text(number)
  return string.format('%.0f', number)
end

local function companion()
  local value = redis.pcall('get', KEYS[2])
  if type(value) ~= 'table' then
    return value
  end
  return string.find(value.err, 'WRONGTYPE', 1, true) and '' or redis.call('get', KEYS[2])
end

write_nothing()
if kind == 'none' then
  return false
end
local fields = kind == 'hash' and redis.call('hlen', KEYS[1]) == 1 and redis.call('hkeys', KEYS[1]) or {}
local found = {kind, fields[1] or '', redis.call('pttl', KEYS[1]), companion() or '', ''}
if string.sub(found[2], 9) == '-0000-0000-0000-000000000000:0' then
  local entries = redis.pcall('hget', KEYS[1], found[2])
  found[5] = type(entries) == 'string' and entries or ''
end

return found