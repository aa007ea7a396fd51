-- Included first by every script that writes numbers, expiries or tokens. It is apart from holders.lua, since each function costs time
-- in each call, and the usual cases need only these.

-- A whole number as text. This is much faster than '%.0f', and '%d' alone may have no more than 31 bits. Lua 5.4 refuses a
-- fraction for '%d'.
local function digits(number)
    if number < 100000000 then
        return string.format('%d', number)
    end
    local low = number % 100000000
    return string.format('%d%08d', (number - low) / 100000000, low)
end

-- A lock with one holder is found by its fence, which has to outlive the lease.
local function keep_fence(fence, ttl)
    if redis.call('PTTL', fence) < ttl + 1800000 then
        redis.call('PEXPIRE', fence, digits(ttl + 3600000))
    end
end

-- The key of several holders ends with the last of them, so that other programs can have the lock then. Returns whether the
-- key still exists.
local function end_with_last(lock)
    local last = redis.call('ZRANGE', lock, '-1', '-1', 'WITHSCORES')[2]
    if not last then
        return false
    end
    redis.call('PEXPIREAT', lock, digits(math.ceil(last)))
    -- An expiry in the past has deleted it.
    return redis.call('EXISTS', lock) == 1
end

-- A token larger than all before: the time, or by the last one if that is larger. Nonsense in its place is replaced.
-- Also returns the time as text.
local function next_token(fence, now)
    local time = digits(now)
    local token = time
    local last = redis.pcall('SET', fence, token, 'PX', '3600000', 'GET')
    if type(last) == 'table' then
        -- A key of another type; any other error comes again.
        redis.call('SET', fence, token, 'PX', '3600000')
        return token, time
    end
    last = tonumber(last or '') or 0
    if last >= now and last < 9000000000000000 then
        token = digits(last + 1)
        redis.call('SET', fence, token, 'PX', '3600000')
    end
    return token, time
end
