local taken = {}
for i = 1, #KEYS do
  taken[i] = redis.call('pttl', KEYS[i]) == -2 and '0' or '1'
end
return table.concat(taken)
