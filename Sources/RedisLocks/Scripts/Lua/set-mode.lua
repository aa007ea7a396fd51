-- Has a holder hold the lock as a reader, or as the writer. Compares the owner; may be sent again.
-- KEYS  lock, fence, queue, clients
-- ARGV  owner, 's' for a reader or 'x' for the writer, lease in ms
-- Returns {0} if the lock is not held by that owner, {2} if it cannot be the writer, since other claims hold the lock or wait for it,
-- or during the restart grace; {1, its fencing token}; or {'more', one of these}, see `acquire`
-- @include times.lua
-- @include grace.lua
-- @include holders.lua
-- @include waiters.lua
-- @include queue.lua

local owner, mode, ttl = ARGV[1], ARGV[2], tonumber(ARGV[3])
look()
local held
if kind == 'string' and string.sub(value, 1, 32) == owner then
    held = value
elseif kind == 'several' and call('ZSCORE', lock, owner) then
    held = call('HGET', clients, 'held:' .. owner)
end
local token = held and not is_kept(held) and string.match(held, '^%x+ %l+ (%d+)')
if not token then
    return { 0 }
elseif mode == 's' then
    if kind == 'string' then
        call('DEL', lock)
        hold(owner, mode, ttl, held)
    end
    hand_over()
    announce_pause()
    return answer({ 1, token })
elseif grace_left then
    -- Also if it seems to be the writer: the server may have lost its downgrade, and the readers that came then.
    return { 2 }
elseif kind == 'string' then
    return { 1, token }
end
hand_over()
if has_more or call('EXISTS', queue) == 1 or call('ZCARD', lock) > 1 then
    return answer({ 2 })
end
call('DEL', lock, clients)
kind = 'none'
return { 1, grant(owner, mode, ttl, client_text(held), ' dlock ') }
