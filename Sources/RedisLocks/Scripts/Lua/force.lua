-- Takes the lock away from its holders, with a message to those that are clients of ours, and hands it to the waiters whose turn it is;
-- with a condition, only from the holder that matches it.
-- KEYS  lock, fence, queue, clients
-- ARGV  'any'; or 'owner' and the owner of the holder that is meant; or 'token' and its fencing token
-- Returns {1, or 0 if the holders are others and have been left alone, kind, the texts of those that were cut off, or are in
-- the way}; {2, kind} if the key cannot be a lock; or {'more', this}, see `acquire`
-- @include times.lua
-- @include grace.lua
-- @include holders.lua
-- @include waiters.lua
-- @include queue.lua

-- Another program's value has neither an owner nor a token.
local function is_meant(text)
    if ARGV[1] == 'any' then
        return true
    end
    local owner, token = string.match(client_text(text) and text or '', '^(%x+) %l+ (%d+)')
    return owner ~= nil and (ARGV[1] == 'owner' and owner or token) == ARGV[2]
end

local function revoke(text)
    local client = client_text(text)
    if client then
        tell(channel_of(lock, client), 'revoked ' .. string.sub(text, 1, 32))
    end
end

-- Another program's lock expires. It is a string, or Redisson's hash with the one field "CLIENT:THREAD".
local function may_be_lock()
    if kind == 'none' or kind == 'several' or client_text(value) then
        return true
    elseif call('PTTL', lock) < 0 then
        return false
    elseif kind == 'hash' then
        return call('HLEN', lock) == 1 and string.find(call('HKEYS', lock)[1], '^[%x-]+:%d+$') ~= nil
    end
    return kind == 'string'
end

look()
if ARGV[1] == 'any' and not may_be_lock() then
    return { 2, kind }
end
local found = kind
local cut, others = {}, {}
if kind == 'several' then
    for _, owner in ipairs(call('ZRANGE', lock, '0', '4999')) do
        local held = call('HGET', clients, 'held:' .. owner) or ''
        if is_meant(held) then
            call('ZREM', lock, owner)
            call('HDEL', clients, 'held:' .. owner)
            revoke(held)
            cut[#cut + 1] = held
        elseif #others < 128 then
            others[#others + 1] = held
        end
    end
    if #cut > 0 then
        if ARGV[1] == 'any' then
            call('DEL', lock)
        end
        if not end_with_last(lock) then
            kind = 'none'
        end
    end
elseif kind ~= 'none' then
    local held = client_text(value) and value or ''
    if is_meant(held) then
        call('DEL', lock)
        kind = 'none'
        revoke(held)
        cut[1] = held
    else
        others[1] = held
    end
end
if #cut == 0 and #others > 0 then
    return { 0, found, unpack(others) }
end
hand_over()
announce_pause()
return answer({ 1, found, unpack(cut) })
