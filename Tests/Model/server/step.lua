-- One step of the model's server: restores a snapshot, runs a request, a tick or an eviction, and saves the result.
-- search.py puts the constants of bounds.py, snapshots.lua, time.lua and requests.lua before it.
--
-- ARGV  the number of the snapshot, and the other fields of a question of bridge.h, one byte each
-- Returns the fields of an answer of bridge.h

local QUESTION = {
    'request', 'client', 'subscribers',
    'sends_place', 'sends_back', 'is_in_batch', 'sends_pause', 'sends_evict', 'checked_evicted',
    'sends_epoch', 'epoch', 'checked_run', 'silence',
    'run', 'age', 'was_promoted', 'was_flushed', 'evicted',
}

local TICK_REQUEST = 8
local EVICTED_KEYS = { [9] = 'lock', [10] = 'queue', [11] = 'clients' }
local PAUSE_OWNER = string.rep('f', 32)

-- "OWNER STATE TOKEN …" if the claim holds the lock, and its lease has not ended.
local function holder_text(snapshot, owner)
    local lock = snapshot.keys.lock
    if not lock then
        return nil
    elseif lock.kind == 'string' then
        return string.sub(lock.content, 1, 32) == owner and lock.content or nil
    end
    local ending = tonumber(lock.content[owner] or 0)
    if ending < NOW / 1000 then
        return nil
    end
    local text = content(snapshot, 'clients')['held:' .. owner]
    assert(text or CAN_EVICT, 'a holder has no text')
    return text or ''
end

local function token_of(snapshot, owner)
    local text = holder_text(snapshot, owner)
    return text and ordinal(snapshot, string.match(text, '^%x+ %l+ (%d+)')) or 0
end

-- A `held:` field does not count: the protocol lets it outlast an expired holder.
local function is_known(snapshot, owner)
    local lock, clients = snapshot.keys.lock, content(snapshot, 'clients')
    local is_member = lock and lock.kind == 'zset' and lock.content[owner]
    local is_waiter = content(snapshot, 'queue')[owner] or clients[owner] or clients['beat:' .. owner]
    return holder_text(snapshot, owner) or is_member or is_waiter
end

-- Drops what only orders and delays grants, and expiries that the model never reaches. It would multiply the snapshots.
local function forget_order(snapshot)
    snapshot.places = {}
    content(snapshot, 'queue')[PAUSE_OWNER] = nil
    content(snapshot, 'clients')['beat:' .. PAUSE_OWNER] = nil
    content(snapshot, 'clients').passed = nil
    for _, name in ipairs({ 'queue', 'clients' }) do
        if next(content(snapshot, name)) then
            snapshot.keys[name].ttl = 60000
        else
            snapshot.keys[name] = nil
        end
    end
end

local snapshot = load_snapshot(tonumber(ARGV[1]))
local step = { snapshot = snapshot, published = {} }
for index, field in ipairs(QUESTION) do
    step[field] = string.byte(ARGV[2], index)
end
step.owner = owner_of(step.client)
step.mode = MODES[step.client + 1]

local function holders()
    local set = 0
    for client = 0, 2 do
        if holder_text(snapshot, owner_of(client)) then
            set = set + bit.lshift(1, client)
        end
    end
    return set
end

local former_holders = holders()
local request, reply, token = step.request, 0, nil
if request == TICK_REQUEST then
    pass_tick(snapshot)
elseif EVICTED_KEYS[request] then
    snapshot.keys[EVICTED_KEYS[request]] = nil
else
    write_keys(snapshot.keys)
    reply, token = REQUESTS[request](step)
    token = token and ordinal(snapshot, token)
    snapshot.keys = read_keys()
    if not TRACKS_ORDER then
        forget_order(snapshot)
    end
    if not IS_ONE_MICROSECOND then
        pass_microseconds(snapshot)
    end
end

local answer = { save_snapshot(snapshot), reply, token or 0, 0, content(snapshot, 'queue')[PAUSE_OWNER] and 1 or 0 }
for other = 0, 2 do
    local owner = owner_of(other)
    if is_known(snapshot, owner) then
        answer[4] = answer[4] + bit.lshift(1, other)
    end
    answer[6 + other] = token_of(snapshot, owner)
    answer[9 + other] = step.published[other] or 0
end
answer[12] = bit.band(holders(), bit.bnot(former_holders))
answer[13] = step.is_refused and 1 or 0
answer[14] = step.loss_age or 0
answer[15] = step.reported_run or 0
answer[16] = step.reported_evicted or 0
return answer
