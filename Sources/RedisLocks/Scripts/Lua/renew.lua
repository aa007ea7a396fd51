-- Extends leases, each only if it is still its owner's, and never brings one back; or only checks whether they are held.
-- KEYS  for each lock: lock, fence, queue, clients
-- ARGV  for each lock: owner, lease in ms, or 0 to change nothing. A writer that may have been a reader appends its token to the owner
-- Returns for each lock: 1 held, 2 held while other claims wait, 0 not held by that owner. Only a check looks whether the waiters are
-- alive: a renewal is frequent.

-- The usual case, with as few steps as possible: a lock with one holder is renewed, and its fence lasts long enough.
local call, reply = redis.call, {}
for i = 1, #KEYS / 4 do
    local lock, owner, ttl = KEYS[4 * i - 3], string.sub(ARGV[2 * i - 1], 1, 32), ARGV[2 * i]
    local value = ttl ~= '0' and redis.pcall('GETRANGE', lock, '0', '37')
    local is_alone = value == owner .. ' dlock'
    if not is_alone and value ~= owner .. ' queue' or call('PTTL', KEYS[4 * i - 2]) < ttl + 1800000 then
        break
    end
    call('PEXPIRE', lock, ttl)
    -- Another read of the lock has the server report its next change, on connections with client-side caching.
    reply[i] = is_alone and call('EXISTS', lock) or call('EXISTS', lock, KEYS[4 * i - 1])
end
if #reply == #KEYS / 4 then
    return reply
end

-- @include times.lua
-- @include holders.lua
-- @include waiters.lua

-- In µs.
local now

local function set_now()
    if not now then
        local clock = redis.call('TIME')
        now = clock[1] * 1000000 + clock[2]
    end
end

-- 2 if one of the first waiters is alive, else 1.
local function check(lock, queue, clients)
    for _, owner in ipairs(redis.pcall('ZRANGE', queue, '0', '9')) do
        set_now()
        if living(lock, clients, owner, now) then
            return 2
        end
    end
    return 1
end

-- Whether the server has lost the upgrade of a reader. A downgrade keeps the token.
local function lacks_upgrade(held, writer_token)
    return writer_token and (tonumber(string.match(held, '^%x+ %l+ (%d+)') or '') or 0) < writer_token
end

local function extend(lock, fence, queue, clients, holder, ttl)
    local owner = string.sub(holder, 1, 32)
    local writer_token = tonumber(string.sub(holder, 33))
    local value = redis.pcall('GETRANGE', lock, '0', '38')
    if type(value) == 'string' then
        if string.sub(value, 1, 32) ~= owner or is_kept(value) then
            return 0
        end
        local may_be_awaited = string.sub(value, 33) == ' queue '
        if ttl == '0' then
            return may_be_awaited and check(lock, queue, clients) or 1
        end
        redis.call('PEXPIRE', lock, ttl)
        keep_fence(fence, ttl)
        return may_be_awaited and redis.call('EXISTS', lock, queue) or redis.call('EXISTS', lock)
    elseif string.sub(value.err, 1, 9) ~= 'WRONGTYPE' then
        return value
    end
    local ending = redis.pcall('ZSCORE', lock, owner)
    if not ending or type(ending) == 'table' then
        return 0
    end
    set_now()
    local held = redis.call('HGET', clients, 'held:' .. owner) or ''
    if tonumber(ending) < math.floor(now / 1000) or is_kept(held) or lacks_upgrade(held, writer_token) then
        return 0
    elseif ttl == '0' then
        return check(lock, queue, clients)
    end
    redis.call('ZADD', lock, digits(math.floor(now / 1000) + ttl), owner)
    end_with_last(lock)
    if redis.call('PTTL', clients) < ttl + 60000 then
        redis.call('PEXPIRE', clients, digits(2 * ttl + 60000))
    end
    return 1 + redis.call('EXISTS', queue)
end

for i = #reply + 1, #KEYS / 4 do
    reply[i] = extend(KEYS[4 * i - 3], KEYS[4 * i - 2], KEYS[4 * i - 1], KEYS[4 * i], ARGV[2 * i - 1], ARGV[2 * i])
end
return reply
