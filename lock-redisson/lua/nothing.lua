-- Generated from LockScripts.NOTHING. Edit that constant, not this file. This line is not sent.
-- Changes nothing, and fails unless the server accepts writes. A holder sends it to find out who the master is.

local lock_key = KEYS[1]
-- Deletes a field that does not exist. A replica refuses that, so it cannot answer from outdated data.
local function write_nothing()
  local done = redis.pcall('hdel', lock_key, 'polylock\3')
  if type(done) == 'table' and not string.find(done.err, 'WRONGTYPE', 1, true) then
    redis.call('hdel', lock_key, 'polylock\3')
  end
end
write_nothing()

return 0
