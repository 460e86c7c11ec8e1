local function permits(channel)
  local known, permitted = pcall(redis.acl_check_cmd, ARGV[1], channel)
  return permitted or not known
end
return permits(ARGV[2]) and (permits(ARGV[3]) and 2 or 1) or 0
