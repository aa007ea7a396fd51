-- One step of the model's server: restores a snapshot, runs a request or a tick, and saves the result.
-- search.py puts snapshots.lua, time.lua and requests.lua before it, and defines MODES and IS_ONE_MICROSECOND.
--
-- ARGV  the snapshot, the request, the client, three flags (it sends its QUEUED, it sends `back`, it is in a batch), and a bit
--       for each subscribed client
-- Returns the new snapshot, the reply, its token, a bit for each claim that the server knows, 1 if the queue has a pause,
-- the token with which each of three clients holds the lock, and the token that was published to each. 0 stands for none.

local TICK_REQUEST = 7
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
    return ending >= NOW / 1000 and assert(content(snapshot, 'clients')['held:' .. owner], 'a holder has no text') or nil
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

local request, client = tonumber(ARGV[2]), tonumber(ARGV[3])
local snapshot = load_snapshot(tonumber(ARGV[1]))
local step = {
    snapshot = snapshot,
    owner = owner_of(client),
    mode = MODES[client + 1],
    sends_place = ARGV[4] == '1',
    sends_back = ARGV[5] == '1',
    is_in_batch = ARGV[6] == '1',
    subscribers = tonumber(ARGV[7]),
    published = {},
}

local reply, token = 0, nil
if request == TICK_REQUEST then
    pass_tick(snapshot)
else
    write_keys(snapshot.keys)
    reply, token = REQUESTS[request](step)
    token = token and ordinal(snapshot, token)
    snapshot.keys = read_keys()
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
return answer
