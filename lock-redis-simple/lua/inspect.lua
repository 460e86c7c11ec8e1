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

read(KEYS[1], '', 'getex')
local held = redis.call('type', KEYS[1]).ok
if held == 'none' then
  return false
end
local found = {held, held == 'string' and redis.call('get', KEYS[1]), redis.call('pttl', KEYS[1]), read(KEYS[2], '')}

return found