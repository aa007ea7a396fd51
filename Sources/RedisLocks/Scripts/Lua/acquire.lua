-- Takes a lock, or joins its queue. Sent again under the same owner it does no harm: an answer may have been lost.
-- KEYS  lock, fence, queue, clients
-- ARGV  the claim (see `ask`), '1' to wait or '0', and optionally the owner of a claim that it must not pass
-- Returns the fencing token if the lock is granted: a number if no other claim wants it, and otherwise a text. Or else:
--   {'queued' | 'busy', how many are ahead, when it was queued, what is in the way (see `obstacle`)}
--   {'limit', the mode that is in use}
--   {'withdrawn'} for a late copy of a claim that was given back
--   {'early'} if the lock has no such earlier claim; nothing is changed
-- and {'more', one of these} if the hand-over needs another call: a release of an owner without a claim.
-- Any answer comes as {'unsent', the answer, {channel, text, ...}} if the caller has to publish messages, see `tell`.
-- @include times.lua
-- @include grace.lua

-- A client may send this before it has the answer for its earlier claim, which the server may have refused, as with NOSCRIPT.
local function has_claim(owner)
    local fields = redis.call('HMGET', KEYS[4], owner, 'held:' .. owner)
    return fields[1] or fields[2] or redis.call('TYPE', KEYS[1]).ok == 'string' and redis.call('GETRANGE', KEYS[1], '0', '31') == owner
end

if ARGV[8] and not has_claim(ARGV[8]) then
    return { 'early' }
end

-- Without waiters there are two usual cases, which take as few steps as possible: the lock is free, or this claim is one more
-- reader or holder of a permit. Returns nothing in any other case.
local function take()
    local lock, fence, clients, owner, mode, ttl = KEYS[1], KEYS[2], KEYS[4], ARGV[1], ARGV[2], ARGV[3]
    local is_usual, first = false, nil
    if mode == 'x' then
        -- The release will read the lock: a client without that right must not get it.
        is_usual = redis.call('EXISTS', lock, KEYS[3]) == 0 and redis.call('GETRANGE', lock, '0', '0')
    elseif redis.call('EXISTS', KEYS[3]) == 0 and redis.call('TYPE', lock).ok == 'zset' then
        first = redis.call('ZRANGE', lock, '0', '0', 'WITHSCORES')
        local present = redis.call('HMGET', clients, 'mode', 'held:' .. first[1], 'held:' .. owner)
        is_usual = present[1] == mode and present[2] and not present[3]
            and (mode == 's' or redis.call('ZCARD', lock) < tonumber(string.sub(mode, 2)))
    end
    if not is_usual then
        return
    end
    local clock, lease = redis.call('TIME'), tonumber(ttl)
    local now = clock[1] * 1000000 + clock[2]
    if first and tonumber(first[2]) < math.floor(now / 1000) then
        -- `serve` removes expired holders. They would pile up in a lock that is never free.
        return
    end
    local token, since = next_token(fence, now)
    local held = owner .. ' dlock ' .. token .. ' ' .. since .. ' ' .. ARGV[6]
    if mode == 'x' then
        redis.call('SET', lock, held, 'PX', ttl)
        if lease > 1800000 then
            keep_fence(fence, ttl)
        end
        return tonumber(token)
    end
    redis.call('ZADD', lock, digits(math.floor(now / 1000) + lease), owner)
    redis.call('HSET', clients, 'held:' .. owner, held)
    if redis.call('PTTL', lock) < lease then
        redis.call('PEXPIRE', lock, ttl)
    end
    if redis.call('PTTL', clients) < lease + 60000 then
        redis.call('PEXPIRE', clients, digits(2 * lease + 60000))
    end
    return token
end

local taken = not grace_left and take()
if taken then
    return taken
end

-- @include holders.lua

-- The usual case of a waiter: a new exclusive claim joins others behind a holder of ours. Returns nothing in any other case.
local function join()
    local lock, queue, clients, owner = KEYS[1], KEYS[3], KEYS[4], ARGV[1]
    -- Keys that expire sooner have to be kept, see `keep_waiters`.
    local life = ARGV[2] == 'x' and ARGV[7] == '1' and math.max(3 * ARGV[3], 45000)
    local value = life and redis.call('PTTL', queue) >= life and redis.call('PTTL', clients) >= life
        and redis.call('TYPE', lock).ok == 'string' and redis.call('GETRANGE', lock, '0', '4095')
    if not value or string.sub(value, 33, 39) ~= ' queue ' or string.sub(value, 1, 32) == owner or not client_text(value) then
        return
    end
    local clock, last = redis.call('TIME'), redis.call('ZRANGE', queue, '-1', '-1', 'WITHSCORES')[2]
    local now = clock[1] * 1000000 + clock[2]
    local beat = digits(now)
    local has_place = ARGV[4] ~= '0' and tonumber(ARGV[4]) < now
    local queued_at = has_place and ARGV[4] or now > tonumber(last) and beat or digits(last + 1)
    if redis.call('ZADD', queue, 'NX', queued_at, owner) == 1 then
        redis.call('HSET', clients, owner, 'x ' .. ARGV[3] .. ' ' .. ARGV[5] .. ' ' .. ARGV[6], 'beat:' .. owner, beat)
        local ahead = has_place and redis.call('ZRANK', queue, owner) or redis.call('ZCARD', queue) - 1
        return { 'queued', ahead, queued_at, 1, redis.call('PTTL', lock), 'string', value }
    end
end

-- Any case. Its functions are made only if it is called.
local function serve()
-- @include waiters.lua
-- @include queue.lua

    local owner, waits = ARGV[1], ARGV[7] == '1'
    if ARGV[4] ~= '0' then
        note_lateness(owner, ARGV[3])
    end
    look()
    local token, queued_at, limit = ask(1, waits)
    if limit then
        return { 'limit', limit }
    end
    if is_given_back then
        return { 'withdrawn' }
    end
    if not token and kind ~= 'string' then
        -- The waiters before it may have gone, or their turn has come.
        hand_over()
        token = granted[owner]
        if not token then
            local joined_at
            token, joined_at = ask(1, waits)
            queued_at = joined_at or queued_at
        end
    end
    if token then
        return answer(is_alone and tonumber(token) or token)
    end
    if waits and not queued_at then
        -- It has waited before.
        queued_at = tonumber(call('ZSCORE', queue, owner))
    end
    local ahead = waits and call('ZRANK', queue, owner) or call('ZCARD', queue)
    return answer({ waits and 'queued' or 'busy', ahead, digits(queued_at or 0), unpack(obstacle()) })
end

return not grace_left and join() or serve()
