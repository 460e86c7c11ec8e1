-- Generated from QuorumScripts.EXCHANGE. Edit that constant, not this file. This line is not sent.
-- Stores the settings of a client of the quorum. Returns those that it replaces, or nil.
local settings_key, settings, ttl = KEYS[1], ARGV[1], ARGV[2]

return redis.call('set', settings_key, settings, 'px', ttl, 'get')
