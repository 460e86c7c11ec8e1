-- Generated from LockScripts.NOTHING. Edit that constant, not this file. This line is not sent.
-- Changes nothing, and fails unless the server accepts writes. A holder sends it to find out who the master is.

local written = redis.pcall('getex', KEYS[1])
if type(written) == 'table' and not string.find(written.err, 'WRONGTYPE', 1, true) then
  redis.call('getex', KEYS[1])
end

return 0
