-- Lets time pass in a snapshot. The server's clock always shows NOW, so the times in the keys move back instead.
-- Times that the scripts cannot tell apart become equal. That keeps the number of snapshots finite.

-- In µs. stopped-clock.c has the same time.
local NOW = 1800000000000000
local LONG_AGO = 1700000000000000

-- In ms. With the usual lease of two ticks, a waiter is late after one. After two it is dead, and a lease or a pause has ended.
local LEASE = 1500 * LEASE_TICKS
local TICK = 1510

-- No script compares the mark's time with a lease, so it has its own tick: one second, which is the unit of the uptime.
local MARK_TICK = 1000

-- Tokens as 1, 2, 3, in their order. Without TRACKS_ORDER each is 1, so that runs need no limit of grants.
local function ordinal(snapshot, token)
    if not TRACKS_ORDER then
        return 1
    end
    token = tonumber(token)
    if token >= NOW then
        return snapshot.issued + 1 + token - NOW
    end
    return token - LONG_AGO
end

local function content(snapshot, name)
    return snapshot.keys[name] and snapshot.keys[name].content or {}
end

-- "OWNER STATE TOKEN SINCE …" with a token of the past. No script compares SINCE.
local function with_past_token(snapshot, holder)
    local owner_and_state, token, rest = string.match(holder, '^(%x+ %l+ )(%d+) %d+( .*)$')
    return owner_and_state .. digits(LONG_AGO + ordinal(snapshot, token)) .. ' 0' .. rest
end

local function move_tokens_to_past(snapshot)
    local lock, fence = snapshot.keys.lock, snapshot.keys.fence
    if lock and lock.kind == 'string' then
        lock.content = with_past_token(snapshot, lock.content)
    end
    local clients = content(snapshot, 'clients')
    for field, value in pairs(clients) do
        if string.find(field, '^held:') then
            clients[field] = with_past_token(snapshot, value)
        end
    end
    if fence then
        snapshot.issued = ordinal(snapshot, fence.content)
        fence.content = digits(LONG_AGO + snapshot.issued)
    end
end

-- Places keep only their order. A pause keeps its place 0.
local function move_places_to_past(snapshot)
    local tables = { snapshot.places, content(snapshot, 'queue') }
    local places, is_listed = {}, { ['0'] = true }
    for _, owners in ipairs(tables) do
        for _, place in pairs(owners) do
            if not is_listed[place] then
                is_listed[place] = true
                places[#places + 1] = place
            end
        end
    end
    table.sort(places)
    local past = { ['0'] = '0' }
    for rank, place in ipairs(places) do
        past[place] = digits(LONG_AGO + rank)
    end
    for _, owners in ipairs(tables) do
        for owner, place in pairs(owners) do
            owners[owner] = past[place]
        end
    end
end

-- Enough for the next token and the next place to be later, but too little for a lease or a heartbeat.
local function pass_microseconds(snapshot)
    move_tokens_to_past(snapshot)
    move_places_to_past(snapshot)
end

local function age_lock(snapshot)
    local lock = snapshot.keys.lock
    lock.ttl = lock.ttl - TICK
    if lock.ttl < 0 then
        snapshot.keys.lock = nil
    elseif lock.kind == 'zset' then
        local just_expired = NOW / 1000 + LEASE - LEASE_TICKS * TICK
        for owner, ending in pairs(lock.content) do
            lock.content[owner] = digits(math.max(ending - TICK, just_expired))
        end
    end
end

-- A pause counts as recent for a second after its end, so its age matters for one more tick than a waiter's.
local function age_heartbeats(snapshot)
    local clients = content(snapshot, 'clients')
    for field, beat in pairs(clients) do
        if string.find(field, '^beat:') then
            local ticks = string.find(field, '^beat:f') and 3 or LEASE_TICKS
            clients[field] = digits(math.max(beat - 1000 * TICK, NOW - 1000 * TICK * ticks))
        end
    end
end

-- A loss gets no older than the longest grace, when every pause is over. One that was older from the start stays so.
local function age_mark(snapshot)
    local lost, rest = string.match(snapshot.mark, '^(%d+)( .*)$')
    if NOW / 1000 - lost < LONGEST_GRACE * MARK_TICK then
        snapshot.mark = digits(lost - MARK_TICK) .. rest
    end
end

-- The keys beside the lock live for 45 s or more, and never expire in the model.
local function pass_tick(snapshot)
    pass_microseconds(snapshot)
    if snapshot.keys.lock then
        age_lock(snapshot)
    end
    age_heartbeats(snapshot)
    if snapshot.mark then
        age_mark(snapshot)
    end
end
