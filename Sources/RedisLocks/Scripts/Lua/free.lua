-- Takes free locks for exclusive claims, and gives back locks that no other claim waits for. All else is left to `acquire` and
-- `release`. Each request has as many arguments as keys:
--   to give back  KEYS lock                ARGV "OWNER dlock"
--   to take       KEYS lock, fence, queue  ARGV the lease in ms (half an hour at most), OWNER, "ASKED CLIENT PID HOST LABEL"
-- Returns one number if all is done: the token of all locks that were taken, or 1 without any. Otherwise a list with that number for
-- each request that is done, and 0 for the others. A claim may also get a time in µs, negated: its place in the queue.
local call, KEYS, ARGV = redis.pcall, KEYS, ARGV
if #KEYS == 1 then
    return call('GETRANGE', KEYS[1], '0', '37') == ARGV[1] and redis.call('DEL', KEYS[1]) or 0
end

-- @include times.lua
-- @include grace.lua

-- `undone` has the answers of the requests that are not done, by the index of their lock.
local own, takes, queues, undone, done = {}, {}, {}, {}, 1
local at = 1
while at <= #KEYS do
    if #ARGV[at] ~= 38 then
        takes[#takes + 1], queues[#queues + 1], at = at, KEYS[at + 2], at + 3
    elseif call('GETRANGE', KEYS[at], '0', '37') == ARGV[at] then
        own[#own + 1], at = KEYS[at], at + 1
    else
        undone[at], at = 0, at + 1
    end
end
if own[1] then
    redis.call('DEL', unpack(own))
end

if takes[1] then
    local clock = redis.call('TIME')
    done = clock[1] * 1000000 + clock[2]
    local token = digits(done)
    local middle = ' dlock ' .. token .. ' ' .. token .. ' '
    local has_queues = call('EXISTS', unpack(queues)) ~= 0
    -- The release will read the lock: a client without that right must not get it.
    local may_read = type(call('GETRANGE', KEYS[takes[1] + 1], '0', '0')) == 'string'
    for number = 1, #takes do
        at = takes[number]
        local lock, fence = KEYS[at], KEYS[at + 1]
        local last_waiter = has_queues and call('ZRANGE', KEYS[at + 2], '-1', '-1', 'WITHSCORES')
        local is_free = may_read and not grace_left and not (last_waiter and next(last_waiter))
        local set = is_free and call('SET', lock, ARGV[at + 1] .. middle .. ARGV[at + 2], 'NX', 'PX', ARGV[at])
        if set and set.ok then
            local last = call('SET', fence, token, 'PX', '3600000', 'GET')
            if last and not (#last == 16 and last < token) then
                -- The last token is ahead of the time, or nonsense. `acquire` deals with both.
                undone[at] = 0
                if type(last) == 'string' then
                    redis.call('SET', fence, last, 'PX', '3600000')
                end
                redis.call('DEL', lock)
            end
        else
            -- The requests of one call keep their order. After a step back of the clock, the time is no place behind all waiters.
            local is_behind = (tonumber(last_waiter and last_waiter[2] or '') or 0) < done
            undone[at] = is_behind and 1 - number - done or 0
        end
    end
end

if not next(undone) then
    return done
end
local replies = {}
at = 1
while at <= #KEYS do
    replies[#replies + 1] = undone[at] or done
    at = at + (#ARGV[at] == 38 and 1 or 3)
end
return replies
