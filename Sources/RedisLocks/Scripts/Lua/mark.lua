-- Compares the server with its mark, and tells when it may last have lost locks. Each client adds its own restart grace to that time.
-- KEYS  the mark: "LOST CAUSE RUN PROMOTION EPOCH EVICTED". It does not expire, so the volatile-* policies spare it
-- ARGV  '1' if the mark may be written, or '0'; the sentinels' config-epoch, or ''; the RUN of this client's last check, or '', and
--       how many ms ago the client last heard from that server
-- Returns {the ms since LOST, CAUSE, RUN, EVICTED, 1 if the server can evict or 0}; or 0 if the mark would have to be written
local clock = redis.call('TIME')
local now = clock[1] * 1000 + math.floor(clock[2] / 1000)

-- Some services hide INFO, or parts of it. The mark alone decides then.
local function read_info(...)
    local text = redis.pcall('INFO', ...)
    return type(text) == 'string' and text or ''
end

local info = read_info()

local function field(name)
    local _, last = string.find(info, '\n' .. name .. ':', 1, true)
    return last and string.match(info, '^[%w-]+', last + 1)
end

local stored = redis.call('GETRANGE', KEYS[1], '0', '255')
local lost, cause, was_run, was_promotion, was_epoch, was_evicted = string.match(stored, '^(%d+) (%l+) (%w+) (%w+) (%d+) (%d+)')
local run = field('run_id') or was_run or '0'
if run ~= was_run then
    was_promotion, was_evicted = '0', '0'
end
local promotion = field('master_replid2') or was_promotion
local evicted = field('evicted_keys') or was_evicted
local epoch = ARGV[2] ~= '' and ARGV[2] or was_epoch or '0'
-- The uptime is a difference of whole seconds.
local uptime = tonumber(field('uptime_in_seconds') or '')
local start = uptime and math.min((clock[1] - uptime + 1) * 1000, now) or now

-- A clock that was set back puts the time into the future.
lost = lost and math.min(tonumber(lost), now)

local function note_loss(time, reason)
    lost, cause = math.max(lost or 0, time), reason
end

if not was_run then
    -- A server that was never used looks like one that has replaced another.
    note_loss(start, 'new')
    local commands = read_info('commandstats')
    if ARGV[3] == run or string.find(commands, 'cmdstat_flush', 1, true) or string.find(commands, 'cmdstat_swapdb', 1, true) then
        note_loss(now, 'flush')
    end
elseif run ~= was_run then
    note_loss(start, 'restart')
end

-- The server does not tell when these have happened, so they count from now.
if evicted ~= was_evicted then
    note_loss(now, 'eviction')
end
if promotion ~= was_promotion and string.find(promotion, '[^0]') then
    note_loss(now, 'failover')
end
-- A promoted replica can restart, or be checked, long before the sentinels name it.
if epoch ~= (was_epoch or '0') then
    note_loss(now, 'failover')
end

if ARGV[3] ~= '' and ARGV[3] ~= run then
    if lost < now - tonumber(ARGV[4]) then
        -- The client's former server was still in use after the last loss that this one knows of.
        note_loss(now, cause == 'failover' and cause or 'replacement')
    elseif cause == 'new' then
        cause = 'restart'
    end
end

local text = string.format('%.0f %s %s %s %s %s', lost, cause, run, promotion, epoch, evicted)
if text ~= stored then
    if ARGV[1] ~= '1' then
        return 0
    end
    redis.call('SET', KEYS[1], text)
end
local can_evict = field('evicted_keys') and (field('maxmemory') or '0') ~= '0' and field('maxmemory_policy') ~= 'noeviction'
return { now - lost, cause, run, evicted, can_evict and 1 or 0 }
