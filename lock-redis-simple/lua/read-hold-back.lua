local function read(key, foreign, command)
  local value = redis.pcall(command or 'get', key)
  if type(value) ~= 'table' then
    return value
  end
  if string.find(value.err, 'WRONGTYPE', 1, true) then
    return foreign
  end
  return redis.call(command or 'get', key)
end

local function companion() return read(KEYS[2], '') end
local held = read(KEYS[1], '', 'getex')
if held and string.find(held, '^(%x+) shared %x+=%d') then
local grant, mark = string.match(companion() or '', '^(%d+ %x+ readers)%D*(%d*)$')
if grant then
  local time = redis.call('time')
  local ends = math.max(tonumber(mark) or 0, time[1] * 1000 + math.floor(time[2] / 1000) + ARGV[2])
  redis.call('set', KEYS[2], grant .. ', held back until ' .. string.format('%.0f', ends), 'keepttl')
end

end
return 0
