-- Gives locks back that no other claim waits for.
-- KEYS  for each request: lock
-- ARGV  for each request: "OWNER dlock"
-- Returns 1, or 0 if that is not so: others wait, or the lock is another owner's. For several requests it returns a list of these.
local function is_own(index)
    return redis.pcall('GETRANGE', KEYS[index], '0', '37') == ARGV[index]
end

if #KEYS == 1 then
    return is_own(1) and redis.call('DEL', KEYS[1]) or 0
end
local own, replies = {}, {}
for index = 1, #KEYS do
    replies[index] = 0
    if is_own(index) then
        own[#own + 1], replies[index] = KEYS[index], 1
    end
end
if own[1] then
    redis.call('DEL', unpack(own))
end
return replies
