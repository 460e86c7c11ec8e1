-- Generated from ScanScripts.SCAN. Edit that constant, not this file. This line is not sent.
-- Reads one page of a scan, and returns {next cursor, {entry, ...}}.
-- Ends after some 4,000 keys even if it has found fewer than wanted, because the server runs nothing else meanwhile.
local cursor, pattern, wanted = ARGV[1], ARGV[2], ARGV[3]

local found, steps = {}, 0
repeat
  local page = redis.call('scan', cursor, 'match', pattern, 'count', wanted)
  cursor = page[1]
  for _, key in ipairs(page[2]) do
    local GROUP_ID = '^(%x+) shared %x+=%d' -- matches the value of a lock that readers hold
    local kind = redis.call('type', key).ok
    local value = kind == 'string' and redis.call('getrange', key, 0, 63)
    if value and string.find(value, GROUP_ID) then
      value = redis.call('getrange', key, 0, -1)
    end
    if kind ~= 'none' then
      found[#found + 1] = {key, kind, value, redis.call('pttl', key)}
    end
  end
  steps = steps + 1
until cursor == '0' or #found >= tonumber(wanted) or steps * wanted >= 4000
return {cursor, found}
