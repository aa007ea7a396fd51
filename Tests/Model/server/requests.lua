-- Calls the product's scripts as a client does, and reduces their replies to the numbers of promela/state.pml.
-- search.py defines SCRIPTS, each as a function of `redis`, KEYS and ARGV.

local GRANTED, QUEUED, YES, NO, PLACED = 1, 2, 3, 4, 5

-- The OWNER of client 1 is 111…1, and so is its CLIENT.
local function owner_of(client)
    return string.rep(client, 32)
end

local function client_of(owner)
    return tonumber(string.sub(owner, 1, 1))
end

-- The `redis` that the scripts see. Subscriptions and messages belong to the model's network; all else is the server's.
local function interface(step)
    local function pcall(command, ...)
        local first, second = ...
        if command == 'PUBSUB' then
            local client = client_of(string.match(second, '^dlock:(%x+)$'))
            return { second, bit.band(bit.rshift(step.subscribers, client), 1) }
        elseif command == 'PUBLISH' then
            -- `first` only asks for a heartbeat, which the model's clients can send at any time.
            local owner, token = string.match(second, '^granted (%x+) (%d+) ')
            if owner then
                assert(first == 'dlock:' .. owner, 'a grant was published on the wrong channel')
                step.published[client_of(owner)] = ordinal(step.snapshot, token)
            end
            return 1
        end
        return redis.pcall(command, ...)
    end
    return { call = redis.call, pcall = pcall }
end

local function run(step, name, keys, arguments)
    return SCRIPTS[name](interface(step), { unpack(keys) }, arguments)
end

-- For the calls that can grant a lock.
local function with_back(step, arguments)
    if step.sends_back then
        arguments[#arguments + 1] = 'back'
    end
    return arguments
end

local function claimant(step)
    return '0 ' .. step.owner .. ' 1 host -'
end

local function claim(step)
    local place = step.sends_place and step.snapshot.places[step.owner] or '0'
    return { step.owner, step.mode, digits(LEASE), place, 'abc', claimant(step) }
end

-- Each request returns the kind of its reply, and the token of a grant.

local function acquire(step)
    local arguments = claim(step)
    arguments[#arguments + 1] = '1'
    local reply = run(step, 'acquire', LOCK_KEYS, with_back(step, arguments))
    if type(reply) ~= 'table' then
        return GRANTED, reply
    end
    assert(reply[1] == 'queued', 'acquire has replied ' .. reply[1])
    step.snapshot.places[step.owner] = reply[3]
    return QUEUED
end

local function heartbeat(step)
    local reply = run(step, 'heartbeat', LOCK_KEYS, with_back(step, claim(step)))
    assert(type(reply[1]) == 'number', 'heartbeat has replied ' .. reply[1])
    if type(reply[3]) == 'string' then
        return GRANTED, reply[3]
    end
    return QUEUED
end

local function renew(step)
    local reply = run(step, 'renew', LOCK_KEYS, { step.owner, digits(LEASE) })
    return reply[1] > 0 and YES or NO
end

local function release(step)
    run(step, 'release', LOCK_KEYS, with_back(step, { step.owner }))
    step.snapshot.places[step.owner] = nil
    return YES
end

local function batched_acquire(step)
    local reply
    if step.mode == 'x' then
        local arguments = { digits(LEASE), step.owner, claimant(step) }
        reply = run(step, 'free', { 'lock', 'fence', 'queue' }, with_back(step, arguments))
    else
        reply = run(step, 'share', LOCK_KEYS, with_back(step, { step.mode, digits(LEASE), step.owner, claimant(step) }))
    end
    local number = type(reply) == 'table' and reply[1] or reply
    if number > 0 then
        return GRANTED, number
    elseif number == 0 then
        return NO
    end
    step.snapshot.places[step.owner] = digits(-number)
    return PLACED
end

-- The other request of a batch releases a lock that is not held. For readers and permits it is an unknown claim's release.
local function batched_release(step)
    local stranger = string.rep('e', 32)
    local reply
    if step.mode ~= 'x' then
        reply = run(step, 'share', LOCK_KEYS, { step.owner, step.is_in_batch and stranger or nil })
    elseif step.is_in_batch then
        reply = run(step, 'free', { 'lock', 'another lock' }, { step.owner .. ' dlock', stranger .. ' dlock' })
    else
        reply = run(step, 'free', { 'lock' }, { step.owner .. ' dlock' })
    end
    local number = type(reply) == 'table' and reply[1] or reply
    if number == 0 then
        return NO
    end
    step.snapshot.places[step.owner] = nil
    return YES
end

local REQUESTS = { acquire, heartbeat, renew, release, batched_acquire, batched_release }
