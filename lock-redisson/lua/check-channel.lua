-- Generated from LockScripts.CHECK_CHANNEL. Edit that constant, not this file. This line is not sent.
-- Says whether the user may subscribe to the channel of a lock, and to one that only a rule for all locks permits.
-- Servers before Redis 7 cannot tell, and return ALL_PERMITTED.
local subscribe, lock_channel, any_channel = ARGV[1], ARGV[2], ARGV[3]
local FORBIDDEN, ONE_PERMITTED, ALL_PERMITTED = 0, 1, 2

local function permits(channel)
  local known, permitted = pcall(redis.acl_check_cmd, subscribe, channel)
  return permitted or not known
end
return permits(lock_channel) and (permits(any_channel) and ALL_PERMITTED or ONE_PERMITTED) or FORBIDDEN
