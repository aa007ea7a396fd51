-- Replaces the note beside the lock, if the lock is held by that owner alone.
-- KEYS  lock, note
-- ARGV  owner, the note or an empty string for none, for how many ms to keep it; 0 keeps it without an expiry, so that the
--       volatile-* policies do not evict it
-- Returns 1, or 0 if the lock is not held by that owner
-- @include holders.lua
local value = redis.pcall('GETRANGE', KEYS[1], '0', '38')
if type(value) ~= 'string' then
    -- Several holders, or another program's key.
    return string.sub(value.err, 1, 9) == 'WRONGTYPE' and 0 or value
elseif string.sub(value, 1, 32) ~= ARGV[1] or is_kept(value) then
    return 0
elseif ARGV[2] == '' then
    redis.call('DEL', KEYS[2])
elseif ARGV[3] == '0' then
    redis.call('SET', KEYS[2], ARGV[2])
else
    redis.call('SET', KEYS[2], ARGV[2], 'PX', ARGV[3])
end
return 1
