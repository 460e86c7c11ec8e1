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
return redis.call('publish', ARGV[1], '')
