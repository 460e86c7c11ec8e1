-- Generated from LockScripts.SHARED_RELEASES. Edit that constant, not this file. This line is not sent.
-- Releases several locks. Returns the reply of release.lua for each, or ABSENT if that has failed.
-- KEYS: the lock and the companion of each. ARGV: the owner and the channel of each, the command to publish, the retention.
local retention, publish, ABSENT = ARGV[#ARGV], ARGV[#ARGV - 1], 0

local function release(KEYS, ARGV)
  -- Releases a lock. Returns HELD plus the number of receivers of the signal, or another of the codes below.
  local lock_key, companion_key = KEYS[1], KEYS[2]
  local owner, publish, channel, retention = ARGV[1], ARGV[2], ARGV[3], tonumber(ARGV[4])

  local HELD, ABSENT, OTHER_OWNER = 1, 0, -1
  local HELD_UNSIGNALLED = -2 -- the user may not publish

  local freed = redis.pcall('hdel', lock_key, owner) -- Redis deletes a hash with its last field
  if type(freed) == 'table' and not string.find(freed.err, 'WRONGTYPE', 1, true) then
    return freed
  end

  if freed ~= 1 then
    return freed == 0 and redis.call('exists', lock_key) == 0 and ABSENT or OTHER_OWNER
  end

  -- A lease that ends much earlier than its TTL shortens its companion. An error there must not change the reply about the lock.
  local companion_ttl = redis.pcall('pttl', companion_key)
  if type(companion_ttl) == 'number' and companion_ttl > retention + math.min(retention / 2, 900000) then
    pcall(function()
      local token = string.match(redis.call('get', companion_key), '^(%d+) %x+ ')
      if token then
        local time = redis.call('time')
        local keep = math.max(0, math.ceil((token - time[1] * 1000000 - time[2]) / 1000)) + retention
        if keep < companion_ttl then
          redis.call('pexpire', companion_key, string.format('%.0f', keep))
        end
      end
    end)
  end

  -- Publishes the release, unless the command is empty. Returns the number of receivers, or the error of Redis.
  local function signal(command, to)
    return command == '' and 0 or redis.pcall(command, to, '0')
  end

  local receivers = signal(publish, channel)
  return type(receivers) == 'table' and HELD_UNSIGNALLED or HELD + receivers
end

local replies = {}
for i = 1, #KEYS, 2 do
  local has_run, reply = pcall(release, {KEYS[i], KEYS[i + 1]}, {ARGV[i], publish, ARGV[i + 1], retention})
  replies[#replies + 1] = has_run and type(reply) == 'number' and reply or ABSENT
end
return replies
