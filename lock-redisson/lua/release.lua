local function signal(command, channel)
  return command == '' and 0 or redis.pcall(command, channel, '0')
end

local freed = redis.pcall('hdel', KEYS[1], ARGV[1])
if type(freed) == 'table' and not string.find(freed.err, 'WRONGTYPE', 1, true) then
  return freed
end

local replicas = false
if ARGV[#ARGV] == 'with replicas' or ARGV[#ARGV] == 'on master' then
  local facts = redis.pcall('info', 'replication')
  facts = type(facts) == 'string' and facts or ''
  if string.find(facts, 'slave_read_only:0', 1, true) then
    return redis.error_reply('READONLY for locks: this replica accepts writes, but its master does not get them')
  end
  replicas = ARGV[#ARGV] == 'with replicas' and (tonumber(string.match(facts, 'connected_slaves:(%d+)')) or -1)
end
local function with_replicas(answer)
  return replicas and {answer, replicas} or answer
end

if freed ~= 1 then
  return with_replicas(freed == 0 and -redis.call('exists', KEYS[1]) or -1)
end
local retention = tonumber(ARGV[4])

local companion_ttl = redis.pcall('pttl', KEYS[2])
if type(companion_ttl) == 'number' and companion_ttl > retention + math.min(retention / 4, 900000) then
  pcall(function()
    local token = string.match(redis.call('get', KEYS[2]), '^(%d+) %x+ ')
    if token then
      local time = redis.call('time')
      local keep = math.max(0, math.ceil((token - time[1] * 1000000 - time[2]) / 1000)) + retention
      if keep < companion_ttl then
        redis.call('pexpire', KEYS[2], string.format('%.0f', keep))
      end
    end
  end)
end

local receivers = signal(ARGV[2], ARGV[3])
return with_replicas(type(receivers) == 'table' and -2 or 1 + receivers)
