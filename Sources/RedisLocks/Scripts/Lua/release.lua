-- Gives the lock back and hands it to the waiters whose turn it is, or leaves the queue. Compares the owner; may be sent again.
-- KEYS  lock, fence, queue, clients
-- ARGV  owner, and if the lock is not to be free before: for how many ms from now it stays locked
-- Returns 1 if the lock was held, 0 if the server had nothing of the claim; for a waiter {how many were ahead, what is in the way
-- (see `obstacle`)}; or {'more', one of these}, see `acquire`
-- @include times.lua
-- @include grace.lua

local found = not ARGV[2] and redis.call('TYPE', KEYS[1]).ok
if found == 'zset' and redis.call('EXISTS', KEYS[3]) == 0 and redis.call('ZREM', KEYS[1], ARGV[1]) == 1 then
    -- One of several holders leaves and no claim waits: the usual case, with as few steps as possible.
    redis.call('HDEL', KEYS[4], 'held:' .. ARGV[1])
    if not end_with_last(KEYS[1]) then
        redis.call('DEL', KEYS[4])
    end
    return 1
end

-- @include waiters.lua

-- The usual hand-over, with as few steps as possible: to an exclusive waiter that is alive, and whose lease needs no
-- `keep_fence`. `hand_over` does the same in any case.
local head = found == 'string' and redis.call('GETRANGE', KEYS[1], '0', '31') == ARGV[1] and redis.call('ZRANGE', KEYS[3], '0', '0')[1]
if head then
    local clock = redis.call('TIME')
    local now = clock[1] * 1000000 + clock[2]
    local mode, ttl, nonce, text, channel = living(KEYS[1], KEYS[4], head, now)
    if mode == 'x' and ttl <= 1800000 and not grace_left then
        redis.call('ZREM', KEYS[3], head)
        redis.call('HDEL', KEYS[4], head, 'beat:' .. head)
        local token = next_token(KEYS[2], now)
        redis.call('SET', KEYS[1], head .. ' queue ' .. token .. ' ' .. digits(now) .. ' ' .. text, 'PX', ttl)
        tell(channel, 'granted ' .. head .. ' ' .. token .. ' ' .. nonce)
        notify_first(KEYS[1], KEYS[3], KEYS[4], ttl)
        return with_unsent(1)
    end
end

-- @include holders.lua
-- @include queue.lua

local owner, kept = ARGV[1], tonumber(ARGV[2] or '')

-- For how long the lock stays locked. A copy that comes late must not make it last longer.
local function left(held, present)
    return is_kept(held) and math.min(kept, math.max(present, 1)) or kept
end

look()
if kind == 'string' and string.sub(value, 1, 32) == owner then
    if kept then
        local time = digits(left(value, call('PTTL', lock)))
        -- First of all: a server without memory takes it, and then what comes after.
        call('PEXPIRE', lock, time)
        call('SET', lock, owner .. ' later' .. string.sub(value, 39), 'PX', time)
        keep_fence(fence, time)
        -- No holder will hand over: the first waiter looks at the expiry, which has just changed.
        hand_over(true)
        return answer(1)
    end
    kind, is_stale = 'none', true
    hand_over()
    announce_pause()
    if is_stale then
        call('DEL', lock)
    end
    return answer(1)
end
local ending = kind == 'several' and call('ZSCORE', lock, owner)
if ending then
    if kept then
        local held = call('HGET', clients, 'held:' .. owner) or ''
        local time = left(held, ending - now_ms)
        keep(clients, 2 * time + 60000)
        call('ZADD', lock, digits(now_ms + time), owner)
        call('HSET', clients, 'held:' .. owner, owner .. ' later' .. string.sub(held, 39))
        -- The hash is new if it had been evicted.
        keep(clients, 2 * time + 60000)
        end_with_last(lock)
        hand_over(true)
        return answer(1)
    end
    call('ZREM', lock, owner)
    call('HDEL', clients, 'held:' .. owner)
    if not end_with_last(lock) then
        kind = 'none'
    end
    hand_over()
    if kind == 'none' and not (has_more or grace_left or pause_left) then
        call('DEL', clients)
    end
    return answer(1)
end
local ahead = call('ZRANK', queue, owner)
if ahead then
    leave(owner)
end
-- During a pause, any waiter may be the one that checks at its end.
local was_first = (ahead or 0) == 0 or kind == 'none' or call('ZSCORE', queue, pause) ~= false
if was_first or kind ~= 'string' then
    hand_over(was_first)
end
return answer(ahead and { ahead, unpack(obstacle()) } or 0)
