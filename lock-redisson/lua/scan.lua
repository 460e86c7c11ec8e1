local cursor, found, steps = ARGV[1], {}, 0
repeat
  local page = redis.call('scan', cursor, 'match', ARGV[2], 'count', ARGV[3])
  cursor = page[1]
  for _, key in ipairs(page[2]) do
    found[#found + 1] = key
  end
  steps = steps + 1
until cursor == '0' or #found >= tonumber(ARGV[3]) or steps * ARGV[3] >= 4000
return {cursor, found}
