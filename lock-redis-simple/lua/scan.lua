local cursor, found, steps = ARGV[1], {}, 0
repeat
  local page = redis.call('scan', cursor, 'match', ARGV[2], 'count', ARGV[3])
  cursor = page[1]
  for _, key in ipairs(page[2]) do
    local kind = redis.call('type', key).ok
    local value = kind == 'string' and redis.call('getrange', key, 0, 63)
    if value and string.find(value, '^(%x+) shared %x+=%d') then
      value = redis.call('getrange', key, 0, -1)
    end
    if kind ~= 'none' then
      found[#found + 1] = {key, kind, value, redis.call('pttl', key)}
    end
  end
  steps = steps + 1
until cursor == '0' or #found >= tonumber(ARGV[3]) or steps * ARGV[3] >= 4000
return {cursor, found}
