-- Adds and removes readers, or holders of permits, of one lock that no claim waits for. All else is left to `acquire` and `release`.
-- KEYS  lock, fence, queue, clients
-- ARGV  for each request: OWNER to release, or MODE, the lease in ms, OWNER, "ASKED CLIENT PID HOST LABEL" to acquire
-- Returns a number for each request, as a list if there are several: its token, 1 for a release, or 0 if it is not done. A claim may
-- also get a time in µs, negated: its place in the queue.
-- @include times.lua
-- @include grace.lua

local call, ARGV = redis.call, ARGV
local lock, fence, queue, clients = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local kind = call('EXISTS', queue) == 0 and call('TYPE', lock).ok

-- For each claim: the index of its arguments, that of its reply, and its field in the hash.
local claims, places, fields = {}, {}, {}
local replies, released, at = {}, {}, 1
while ARGV[at] do
    local place = #replies + 1
    if #ARGV[at] == 32 then
        replies[place] = kind == 'zset' and call('ZREM', lock, ARGV[at]) or 0
        released[#released + 1] = replies[place] == 1 and 'held:' .. ARGV[at] or nil
        at = at + 1
    else
        local number = #claims + 1
        replies[place], claims[number], places[number], fields[number] = 0, at, place, 'held:' .. ARGV[at + 2]
        at = at + 4
    end
end
if released[1] and end_with_last(lock) then
    call('HDEL', clients, unpack(released))
elseif released[1] then
    call('DEL', clients)
    kind = 'none'
end

-- How many claims, from the first one on, can be granted.
local function admitted(mode, now_ms)
    local room, present = mode == 's' and #claims or tonumber(string.sub(mode, 2)), {}
    if kind == 'zset' then
        local first = call('ZRANGE', lock, '0', '0', 'WITHSCORES')
        present = call('HMGET', clients, 'mode', 'held:' .. first[1], unpack(fields))
        -- `acquire` removes expired holders.
        if present[1] ~= mode or not present[2] or tonumber(first[2]) < now_ms then
            return 0
        end
        room = mode == 's' and room or room - call('ZCARD', lock)
    elseif kind ~= 'none' then
        return 0
    elseif call('GETRANGE', lock, '0', '0') and call('EXISTS', clients) == 1 then
        -- A client without the right to read could not renew. The hash is what expired holders have left.
        call('DEL', clients)
    end
    -- A claim that holds already is a late copy, and has to keep its token.
    local count = 0
    while count < room and count < #claims and ARGV[claims[count + 1]] == mode and not present[count + 3] do
        count = count + 1
    end
    return count
end

local function grant(count, mode, now, now_ms)
    local token, since = next_token(fence, now)
    local first, members, texts, longest, lease, ending = tonumber(token), {}, {}, 0, nil, nil
    for number = 1, count do
        at, token = claims[number], digits(first + number - 1)
        if ARGV[at + 1] ~= lease then
            lease = ARGV[at + 1]
            ending, longest = digits(now_ms + lease), math.max(longest, tonumber(lease))
        end
        members[2 * number - 1] = ending
        members[2 * number] = ARGV[at + 2]
        texts[2 * number - 1] = fields[number]
        texts[2 * number] = ARGV[at + 2] .. ' dlock ' .. token .. ' ' .. since .. ' ' .. ARGV[at + 3]
        replies[places[number]] = first + number - 1
    end
    call('SET', fence, token, 'PX', '3600000')
    call('HSET', clients, 'mode', mode, unpack(texts))
    if kind == 'none' and mode ~= 's' then
        call('HSET', clients, 'limit', mode)
    end
    if call('PTTL', clients) < longest + 60000 then
        call('PEXPIRE', clients, digits(2 * longest + 60000))
    end
    call('ZADD', lock, unpack(members))
    end_with_last(lock)
end

if claims[1] then
    local clock, mode = call('TIME'), ARGV[claims[1]]
    local now = clock[1] * 1000000 + clock[2]
    local now_ms = math.floor(now / 1000)
    local count = grace_left and 0 or admitted(mode, now_ms)
    if count > 0 then
        grant(count, mode, now, now_ms)
    end
    -- After a step back of the clock, the time is no place behind all waiters.
    if count < #claims and tonumber(call('ZRANGE', queue, '-1', '-1', 'WITHSCORES')[2] or '0') < now then
        for number = count + 1, #claims do
            replies[places[number]] = 1 - number - now
        end
    end
end
return replies[2] and replies or replies[1]
