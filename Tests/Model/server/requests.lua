-- Calls the product's scripts as a client does, and reduces their replies to the numbers of promela/protocol.pml.
-- search.py defines SCRIPTS, each as a function of `redis`, KEYS and ARGV.

local GRANTED, QUEUED, YES, NO, PLACED = 1, 2, 3, 4, 5

-- The HANDS of a reply from a server that may grant nothing.
local GRANTS_NOTHING = 2

-- The OWNER of client 1 is 111…1, and so is its CLIENT.
local function owner_of(client)
    return string.rep(client, 32)
end

local function client_of(owner)
    return tonumber(string.sub(owner, 1, 1))
end

local function run_id(number)
    return string.rep(number, 40)
end

-- What a server with the model's history shows. Its uptime is rounded up, as that of Redis can be.
local function info(step, section)
    if section == 'commandstats' then
        return '# Commandstats\r\n' .. (step.was_flushed == 1 and 'cmdstat_flushall:calls=1,usec=1\r\n' or '')
    end
    local stats = '# Stats\r\nevicted_keys:' .. step.evicted .. '\r\n'
    if section == 'stats' then
        return stats
    end
    assert(not section, 'the model lacks this section of INFO')
    local lines = {
        '# Server',
        'run_id:' .. run_id(step.run),
        'uptime_in_seconds:' .. step.age + 1,
        '# Memory',
        'maxmemory:' .. (CAN_EVICT and 1000000 or 0),
        'maxmemory_policy:allkeys-lru',
        '# Replication',
        'master_replid2:' .. run_id(step.was_promoted),
        stats,
    }
    return table.concat(lines, '\r\n')
end

-- The `redis` that the scripts see. Subscriptions, messages and INFO belong to the model; all else is the server's.
local function interface(step)
    local function call(command, ...)
        if command == 'INFO' then
            return info(step, ...)
        end
        return redis.call(command, ...)
    end
    local function pcall(command, ...)
        local first, second = ...
        if command == 'INFO' then
            return info(step, ...)
        elseif command == 'PUBSUB' then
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
    return { call = call, pcall = pcall }
end

local function run(step, name, keys, arguments)
    return SCRIPTS[name](interface(step), { unpack(keys) }, arguments)
end

-- For the calls that can grant a lock.
local function with_conditions(step, arguments)
    if step.sends_pause == 1 then
        arguments[#arguments + 1] = 'pause 1000'
    elseif step.sends_evict == 1 then
        arguments[#arguments + 1] = 'evict ' .. step.checked_evicted
    end
    if step.sends_back == 1 then
        arguments[#arguments + 1] = 'back'
    end
    return arguments
end

local function claimant(step)
    return '0 ' .. step.owner .. ' 1 host -'
end

local function claim(step)
    local place = '0'
    if step.sends_place == 1 then
        -- Without TRACKS_ORDER, snapshots keep no places.
        place = step.snapshot.places[step.owner] or digits(LONG_AGO)
    end
    return { step.owner, step.mode, digits(LEASE), place, 'abc', claimant(step) }
end

-- Each request returns the kind of its reply, and the token of a grant.

local function acquire(step)
    local arguments = claim(step)
    arguments[#arguments + 1] = '1'
    local reply = run(step, 'acquire', LOCK_KEYS, with_conditions(step, arguments))
    if type(reply) ~= 'table' then
        return GRANTED, reply
    end
    assert(reply[1] == 'queued', 'acquire has replied ' .. reply[1])
    step.snapshot.places[step.owner] = reply[3]
    step.is_refused = reply[4] == GRANTS_NOTHING
    return QUEUED
end

local function heartbeat(step)
    local reply = run(step, 'heartbeat', LOCK_KEYS, with_conditions(step, claim(step)))
    assert(type(reply[1]) == 'number', 'heartbeat has replied ' .. reply[1])
    step.is_refused = reply[1] == GRANTS_NOTHING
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
    run(step, 'release', LOCK_KEYS, with_conditions(step, { step.owner }))
    step.snapshot.places[step.owner] = nil
    return YES
end

local function batched_acquire(step)
    local reply
    if step.mode == 'x' then
        local arguments = { digits(LEASE), step.owner, claimant(step) }
        reply = run(step, 'free', { 'lock', 'fence', 'queue' }, with_conditions(step, arguments))
    else
        reply = run(step, 'share', LOCK_KEYS, with_conditions(step, { step.mode, digits(LEASE), step.owner, claimant(step) }))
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
        reply = run(step, 'share', LOCK_KEYS, { step.owner, step.is_in_batch == 1 and stranger or nil })
    elseif step.is_in_batch == 1 then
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

local function check(step)
    redis.call('DEL', 'mark')
    if step.snapshot.mark then
        redis.call('SET', 'mark', step.snapshot.mark)
    end
    local epoch = step.sends_epoch == 1 and digits(step.epoch) or ''
    local former_run = step.checked_run > 0 and run_id(step.checked_run) or ''
    local reply = run(step, 'mark', { 'mark' }, { '1', epoch, former_run, digits(step.silence * MARK_TICK) })
    assert(redis.call('PTTL', 'mark') == -1, 'the mark is missing, or expires')
    assert(reply[5] == (CAN_EVICT and 1 or 0), 'mark is wrong about whether the server can evict')
    step.snapshot.mark = redis.call('GET', 'mark')
    step.loss_age = math.min(math.floor(reply[1] / MARK_TICK), LONGEST_GRACE)
    step.reported_run = tonumber(string.sub(reply[3], 1, 1))
    step.reported_evicted = tonumber(reply[4])
    return YES
end

local REQUESTS = { acquire, heartbeat, renew, release, batched_acquire, batched_release, check }
