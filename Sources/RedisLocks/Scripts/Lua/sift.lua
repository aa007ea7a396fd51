-- Picks the keys that one of our clients holds alone. No value leaves the server, and only one that expires is read.
-- KEYS  any keys
-- Returns those that are such locks
-- @include holders.lua
local call, locks = redis.call, {}
for _, key in ipairs(KEYS) do
    local is_similar = call('PTTL', key) > 0 and call('TYPE', key).ok == 'string' and is_owner(call('GETRANGE', key, '0', '31'))
    if is_similar and client_text(call('GETRANGE', key, '0', '4095')) then
        locks[#locks + 1] = key
    end
end
return locks
