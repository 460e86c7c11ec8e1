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

local group = string.match(companion() or '', '^%d+ (%x+) readers')
local is_group = group and is_held_by(group .. '-0000-0000-0000-000000000000:0')
write_nothing()
if is_group then

local grant, mark = string.match(companion() or '', '^(%d+ %x+ readers)%D*(%d*)$')
if grant then
  local time = redis.call('time')
  local ends = math.max(tonumber(mark) or 0, time[1] * 1000 + math.floor(time[2] / 1000) + ARGV[2])
  redis.call('set', KEYS[2], grant .. ', held back until ' .. string.format('%.0f', ends), 'keepttl')
end

end
return 0
