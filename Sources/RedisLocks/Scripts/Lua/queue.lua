-- Included, after times.lua, grace.lua, holders.lua and waiters.lua, by every script that changes waiters. Four keys in one hash slot:
--   lock     the lock itself, see above
--   fence    string  the fencing token that was issued last
--   queue    zset    OWNER of a waiter -> when it first asked, in µs
--   clients  hash    OWNER -> "MODE TTL NONCE ASKED CLIENT PID HOST LABEL": a waiter
--                    beat:OWNER -> when its client last confirmed that it still waits, in µs
--                    held:OWNER -> one of several holders, as the value of a lock with one
--                    mode -> how several hold the lock: "s" as readers, "p4" as a semaphore with four permits
--                    limit -> the mode of the semaphore that holders and waiters agree on
--                    passed -> the OWNER of the last waiter that was skipped alone, while the next one was on time
-- All times are those of the server's clock; leases are in ms.
local call = redis.call
local lock, fence, queue, clients = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local clock = call('TIME')
local now = clock[1] * 1000000 + clock[2]
local now_ms = math.floor(now / 1000)

-- What one call does at the most, so that it never holds the server up for long.
local most = 100

-- The lock: 'none' if it is free, 'string' with its value, 'several' with the end of the first lease, or the type of a key
-- that is no lock of ours.
local kind, value, first_end
-- Whether the key of the former holder is still there, though the lock is free.
local is_stale = false
-- The tokens of the waiters that this script has made holders.
local granted = {}
-- Whether the hand-over has more to do than one call may.
local has_more = false
-- How many are ahead of the waiters whose heartbeats this script has noted; forgotten when the queue changes.
local places = {}

-- Forgets the holders whose leases have ended.
local function look_at_several()
    for _ = 1, most do
        local first = call('ZRANGE', lock, '0', '0', 'WITHSCORES')
        if not first[1] then
            kind = 'none'
            return
        elseif not is_owner(first[1]) then
            kind = 'zset'
            return
        end
        first_end = tonumber(first[2])
        if first_end >= now_ms then
            return
        end
        call('ZREM', lock, first[1])
        call('HDEL', clients, 'held:' .. first[1])
    end
end

local function look()
    kind, value = call('TYPE', lock).ok, ''
    if kind == 'string' or kind == 'none' then
        value = call('GETRANGE', lock, '0', '4095')
    elseif kind == 'zset' then
        kind = 'several'
        look_at_several()
    end
end

-- The waiters outlive their heartbeats, and the texts of several holders their renewals.
local function keep(key, life)
    if call('PTTL', key) < life * 3 / 4 then
        call('PEXPIRE', key, digits(life))
        return true
    end
end

-- Removes what claims have left that ended unseen. Its cost is spread over what it removes.
local function sweep()
    local known = call('ZCARD', queue) + (kind == 'several' and call('ZCARD', lock) or 0)
    if call('HLEN', clients) <= 3 * known + 64 then
        return
    end
    for _, field in ipairs(call('HKEYS', clients)) do
        local owner = string.match(field, '^%l+:(.*)') or field
        if is_owner(owner) and not call('ZSCORE', queue, owner)
            and not (kind == 'several' and call('ZSCORE', lock, owner)) then
            call('HDEL', clients, field)
        end
    end
end

-- Keeps the queue and the hash for longer than their waiters are silent. Called whenever a waiter joins or sends a heartbeat. The hash
-- may be new with a waiter that joins; otherwise it lasts as long as the queue.
local function keep_waiters(ttl, has_joined)
    local life = math.max(4 * ttl, 60000)
    if (keep(queue, life) or has_joined) and keep(clients, life) then
        sweep()
    end
end

-- After an outage, waiters that have not returned yet look dead, or have been removed. So the queue pauses for them. A pause is an
-- entry at its front, whose heartbeat is the start. It has no text: all other code, and older scripts, take it for a dead waiter.
local pause, pause_length = 'ffffffffffffffffffffffffffffffff', 3000
-- For how many ms the pause lasts at which the hand-over has stopped; nil without one.
local pause_left

-- The ms since the last heartbeat of a waiter.
local function silence(owner)
    return (now - (tonumber(call('HGET', clients, 'beat:' .. owner) or '') or 0)) / 1000
end

-- Whether a waiter has missed a heartbeat.
local function is_late(owner, ttl)
    local interval = math.min(math.max(ttl / 3, 100), 5000)
    return silence(owner) > interval + math.min(interval / 2, 500)
end

-- A waiter that is late shows that its client is back from an outage, also without a new connection.
local function note_lateness(owner, ttl)
    is_back = is_back or is_late(owner, tonumber(ttl)) and call('ZSCORE', queue, owner) ~= false
end

-- The waiter that has to ask again at the end of a pause, and its channel.
local function first_alive()
    for _, owner in ipairs(call('ZRANGE', queue, '0', digits(most))) do
        local mode, _, _, _, channel = living(lock, clients, owner, now)
        if mode then
            return owner, channel
        end
    end
end

local function wake_first_alive()
    local owner, channel = first_alive()
    if owner then
        tell(channel, 'first ' .. owner)
    end
end

-- Whether the pause lasts, or has just ended. If no request has come since its end, there was another outage.
local function is_pause_recent()
    return silence(pause) < pause_length + 1000
end

local function begin_pause()
    if call('ZSCORE', queue, pause) and is_pause_recent() then
        return
    end
    -- First of all: a server without memory takes it, and then what comes after.
    call('HDEL', clients, 'beat:' .. pause)
    call('HSET', clients, 'beat:' .. pause, digits(now))
    call('ZADD', queue, '0', pause)
    keep_waiters(0, true)
    places = {}
    wake_first_alive()
end

-- Whether another holder fits in beside the present ones.
local function fits(mode)
    if grace_left then
        return false
    elseif kind == 'none' then
        return true
    elseif kind ~= 'several' or mode == 'x' or call('HGET', clients, 'mode') ~= mode then
        return false
    end
    return mode == 's' or call('ZCARD', lock) < tonumber(string.sub(mode, 2))
end

-- Adds a holder to those of a lock that several can hold.
local function hold(owner, mode, ttl, held)
    local ending = now_ms + ttl
    if kind == 'several' then
        call('HSET', clients, 'held:' .. owner, held)
    else
        -- The lock's key may have expired, which leaves the texts of its holders.
        sweep()
        call('HSET', clients, 'mode', mode, 'held:' .. owner, held)
        kind, first_end = 'several', ending
    end
    call('ZADD', lock, digits(ending), owner)
    end_with_last(lock)
    keep(clients, 2 * ttl + 60000)
end

-- Makes a claim the holder, or one of several. Returns its token.
local function grant(owner, mode, ttl, text, state)
    local token = next_token(fence, now)
    local held = owner .. state .. token .. ' ' .. digits(now) .. ' ' .. text
    granted[owner] = token
    if mode == 'x' then
        call('SET', lock, held, 'PX', ttl)
        if ttl > 1800000 then
            keep_fence(fence, ttl)
        end
        kind, value, is_stale = 'string', held, false
        return token
    end
    if is_stale then
        call('DEL', lock)
        is_stale = false
    end
    hold(owner, mode, ttl, held)
    return token
end

-- Takes a waiter out.
local function leave(owner)
    call('ZREM', queue, owner)
    call('HDEL', clients, owner, 'beat:' .. owner)
    places = {}
end

-- Removes waiters that do not count, and grants the lock to those whose turn it is, with a message to their clients. The waiter that is
-- the first after that gets a message if its place is new, or may be: it asks again when the lease of the holder ends, and watches a
-- holder that will not hand over.
local function hand_over(is_new)
    local has_paused = false
    local skipped = {}
    for _ = 1, most do
        local owner = call('ZRANGE', queue, '0', '0')[1]
        if not owner or kind == 'string' and places[owner] and not is_new then
            -- The first waiter has just sent a heartbeat, so it is alive.
            return
        end
        local mode, ttl, nonce, text, channel = living(lock, clients, owner, now)
        if owner == pause then
            local time = silence(pause)
            if time >= 0 and time < pause_length then
                pause_left = math.ceil(pause_length - time)
                if is_new then
                    wake_first_alive()
                end
                return
            end
            has_paused = is_pause_recent()
        end
        -- A waiter that looks dead may have been in the same outage as this client, or as a late waiter behind it.
        local follows_outage = not mode and is_back or mode and #skipped > 0 and is_late(owner, ttl)
        if follows_outage and not has_paused then
            begin_pause()
            pause_left = pause_length
            return
        end
        if mode and #skipped == 1 and skipped[1] ~= pause then
            call('HSET', clients, 'passed', skipped[1])
        end
        if mode and not fits(mode) then
            if is_new then
                tell(channel, 'first ' .. owner)
            end
            return
        end
        leave(owner)
        if mode then
            local token = grant(owner, mode, ttl, text, ' queue ')
            tell(channel, 'granted ' .. owner .. ' ' .. token .. ' ' .. nonce)
            if mode == 'x' then
                notify_first(lock, queue, clients, ttl)
                return
            end
        else
            is_new = true
            skipped[#skipped + 1] = owner
        end
    end
    has_more = true
end

-- After a writer has left. A waiter that has joined behind it does not know of a pause, and has to ask again at its end.
local function announce_pause()
    if pause_left then
        wake_first_alive()
    end
end

-- The answer of a script, which says so if another call has to go on with the hand-over.
local function answer(reply)
    return with_unsent(has_more and { 'more', reply } or reply)
end

-- Whether a claim that asks has got a lock that no other claim wanted.
local is_alone = false
-- Whether a claim that asks has given the lock back, to be free only later: its request is a late copy.
local is_given_back = false

-- The token of a claim that holds the lock already, since an answer or a message was lost. Its lease begins anew.
local function renewed(owner, ttl)
    local held
    if kind == 'string' and string.sub(value, 1, 32) == owner then
        held = value
    elseif kind == 'several' and call('ZSCORE', lock, owner) then
        held = call('HGET', clients, 'held:' .. owner) or ''
    else
        return nil
    end
    is_given_back = is_kept(held)
    if is_given_back then
        return nil
    elseif kind == 'string' then
        -- Never shorter: a late heartbeat may find a lease that has been detached for longer.
        if call('PTTL', lock) < tonumber(ttl) then
            call('PEXPIRE', lock, ttl)
        end
    elseif tonumber(call('ZSCORE', lock, owner)) < now_ms + ttl then
        call('ZADD', lock, digits(now_ms + ttl), owner)
        end_with_last(lock)
    end
    return string.match(held, '^%x+ %l+ (%d+)')
end

-- The number of permits that a semaphore is in use with, if it is another one than that of the claim.
local function other_limit(mode)
    local limit = call('HGET', clients, 'limit')
    if limit and limit ~= mode then
        if kind == 'several' and call('HGET', clients, 'mode') == limit then
            return limit
        end
        for _, owner in ipairs(call('ZRANGE', queue, '0', '999')) do
            if living(lock, clients, owner, now) == limit then
                return limit
            end
        end
    end
    if limit ~= mode then
        call('HSET', clients, 'limit', mode)
        keep(clients, 60000)
    end
end

-- Where a claim belongs in the queue. One that asks again after the queue was lost, or after it was passed over, gets its old
-- place.
local function join_time(queued_at)
    if queued_at > 0 and queued_at < now then
        return queued_at
    end
    local last = call('ZRANGE', queue, '-1', '-1', 'WITHSCORES')[2]
    return math.max(now, (tonumber(last or '') or 0) + 1)
end

-- Serves a claim that may have asked before: grants it the lock, confirms that it waits, or lets it join the queue. One that
-- `has_waited` joins even an empty queue.
-- ARGV from `first`: owner, mode, lease, when it was queued or 0, nonce, "ASKED CLIENT PID HOST LABEL"
-- Returns its token, or nil if it has to wait; when it was queued if it joins now; and the number of permits if that is not the one in
-- use.
local function ask(first, may_wait, has_waited)
    local owner, mode, ttl, text = ARGV[first], ARGV[first + 1], tonumber(ARGV[first + 2]), ARGV[first + 5]
    local place = may_wait and call('ZRANK', queue, owner)
    -- If the field is new, the server has lost what it knew of the waiter, which then joins again.
    if place and call('HSET', clients, 'beat:' .. owner, digits(now)) == 0 then
        places[owner] = place
        return nil
    end
    local token = renewed(owner, ttl)
    if token or is_given_back then
        return token
    end
    local limit = string.sub(mode, 1, 1) == 'p' and other_limit(mode)
    if limit then
        return nil, nil, limit
    end
    if not has_waited and (kind == 'none' or kind == 'several') and call('EXISTS', queue) == 0 and fits(mode) then
        is_alone = mode == 'x'
        return grant(owner, mode, ttl, text, ' dlock ')
    elseif not may_wait then
        return nil
    end
    local queued_at = join_time(tonumber(ARGV[first + 3]))
    local entry = mode .. ' ' .. ARGV[first + 2] .. ' ' .. ARGV[first + 4] .. ' ' .. text
    call('HSET', clients, owner, entry, 'beat:' .. owner, digits(now))
    call('ZADD', queue, digits(queued_at), owner)
    places = {}
    keep_waiters(ttl, true)
    -- The holder has to look for waiters when it releases the lock. The change of the key also reports the first waiter to it.
    local state = kind == 'string' and string.sub(value, 33, 39)
    if (state == ' dlock ' or state == ' queue ' and call('ZCARD', queue) == 1) and client_text(value) then
        call('SETRANGE', lock, '33', 'queue')
    end
    return nil, queued_at
end

-- What is in the way: 1 if its holders will hand the lock over or 0, after how many ms a look is worthwhile or -1, the kind
-- of the lock, and up to 128 holders of ours.
local function holders_in_way()
    if kind == 'none' then
        return { 1, 0, kind }
    elseif kind == 'several' then
        local reply = { 1, math.max(0, first_end - now_ms), kind }
        for _, owner in ipairs(call('ZRANGE', lock, '0', '127')) do
            reply[#reply + 1] = call('HGET', clients, 'held:' .. owner) or ''
        end
        return reply
    end
    local is_ours = kind == 'string' and client_text(value)
    return { is_ours and not is_kept(value) and 1 or 0, call('PTTL', lock), kind, is_ours and value or nil }
end

-- The same. During the restart grace it begins with 2, and the ms until its end. During a pause a look is worthwhile at its end.
local function obstacle()
    local reply = holders_in_way()
    if grace_left then
        reply[1] = 2
        reply[2] = grace_left
    elseif pause_left then
        reply[2] = pause_left
    end
    return reply
end
