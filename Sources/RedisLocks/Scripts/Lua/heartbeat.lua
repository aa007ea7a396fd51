-- Confirms that claims still wait, lets those join again that the server does not know, and hands the lock over if it has become free
-- without a release.
-- KEYS  lock, fence, queue, clients
-- ARGV  claims (see `ask`)
-- Returns {1 if the holders will hand over or 0, after how many ms a look is worthwhile or -1, for each claim: how many are
-- ahead, or its fencing token as text if it has been granted}; or {'more', this}, see `acquire`
-- @include times.lua
-- @include grace.lua
-- @include holders.lua
-- @include waiters.lua
-- @include queue.lua

-- Whether the waiter before this one looks dead, or is late.
local function follows_missing(owner)
    local place = call('ZRANK', queue, owner) or 0
    if place == 0 then
        return false
    end
    local other = call('ZRANGE', queue, digits(place - 1), digits(place - 1))[1]
    local mode, ttl = living(lock, clients, other, now)
    return not mode or is_late(other, ttl)
end

-- Whether the queue went on without this waiter. It was alive when the waiters before it left, so it shares no outage with them.
local function was_passed_alone(owner)
    return call('HGET', clients, 'passed') == owner and call('HDEL', clients, 'passed') == 1
end

-- The first claim stands for its client.
note_lateness(ARGV[1], ARGV[3])
look()
local tokens, longest = {}, 0
for first = 1, #ARGV, 6 do
    local has_waited = ARGV[first + 3] ~= '0'
    local token, joined_at = ask(first, true, has_waited)
    tokens[first] = token
    -- If the server has forgotten this waiter, it may have forgotten earlier ones too.
    local is_forgotten = has_waited and joined_at and not was_passed_alone(ARGV[first])
    if is_forgotten or is_back and follows_missing(ARGV[first]) then
        begin_pause()
    end
    longest = math.max(longest, tonumber(ARGV[first + 2]))
end
keep_waiters(longest)
hand_over()
local lookout = pause_left and first_alive()
if lookout then
    places[lookout] = 0
end
local reply = { unpack(obstacle(), 1, 2) }
for first = 1, #ARGV, 6 do
    reply[#reply + 1] = tokens[first] or granted[ARGV[first]] or places[ARGV[first]] or call('ZRANK', queue, ARGV[first]) or 0
end
return answer(reply)
