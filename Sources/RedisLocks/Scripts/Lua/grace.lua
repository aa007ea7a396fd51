-- Included, after times.lua, by every script that can grant a lock. It removes the arguments that a call can end with:
--   "pause MS"     from a client whose check of the server (see mark.lua) has not passed: nothing is granted
--   or "evict N"   on a server that can evict: nothing is granted unless it has evicted N keys, as at the client's last check
--   then "back"    from a client that has just returned from an outage

local is_back = ARGV[#ARGV] == 'back'
if is_back then
    table.remove(ARGV)
end

-- For how many ms the server must grant nothing; nil if it may.
local grace_left

local condition = string.sub(ARGV[#ARGV], 1, 6)
if condition == 'pause ' then
    grace_left = tonumber(string.sub(table.remove(ARGV), 7))
elseif condition == 'evict ' then
    local checked = string.sub(table.remove(ARGV), 7)
    local info = redis.call('INFO', 'stats')
    local _, last = string.find(info, '\nevicted_keys:', 1, true)
    if string.match(info, '^%d+', last + 1) ~= checked then
        -- The client's next check finds the length of the pause.
        grace_left = 1000
    end
end
