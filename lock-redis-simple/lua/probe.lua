-- Generated from ScriptCalls.PROBE. Edit that constant, not this file. This line is not sent.
-- Returns a character for each lock: 1 if it is taken, and 0 if not.
local lock_keys = KEYS
local NO_KEY = -2

local taken = {}
for i = 1, #lock_keys do
  taken[i] = redis.call('pttl', lock_keys[i]) == NO_KEY and '0' or '1'
end
return table.concat(taken)
