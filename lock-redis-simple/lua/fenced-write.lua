-- Generated from FencedWrites.SCRIPT. Edit that constant, not this file. This line is not sent.
local token, last = ARGV[1], redis.call('hget', KEYS[1], 'fencing-token') or '0'
if not (string.find(token, '^[1-9]%d*$') and string.find(last, '^%d+$')) then
  return redis.error_reply('ERR a fencing token must be a positive number in decimal digits')
end
if #last > #token or (#last == #token and last > token) then
  return 0
end
redis.call('hset', KEYS[1], 'fencing-token', token, unpack(ARGV, 2))
return 1
