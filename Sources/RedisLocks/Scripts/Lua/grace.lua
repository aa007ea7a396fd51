-- Included, after times.lua, by every script that can grant a lock. It removes what a call can end with:
--   the key of a mark, and "grace MS"   from a client with a restart grace. The mark is the time in ms since which no data was lost
--   then "back"                         from a client that has just returned from an outage

local is_back = ARGV[#ARGV] == 'back'
if is_back then
    table.remove(ARGV)
end

-- For how many ms the server must grant nothing; nil if it may.
local grace_left
local is_mark_new

if string.sub(ARGV[#ARGV], 1, 6) == 'grace ' then
    local mark = table.remove(KEYS)
    local grace = tonumber(string.sub(table.remove(ARGV), 7))

    local info = redis.pcall('INFO', 'server')
    local field = type(info) == 'string' and string.find(info, 'uptime_in_seconds:', 1, true)
    local uptime = field and tonumber(string.match(info, '^[%l_]+:(%-?%d+)', field) or '')
    if not uptime then
        return redis.error_reply('NOUPTIME INFO does not show the uptime')
    end

    local clock = redis.call('TIME')
    local now_ms = clock[1] * 1000 + math.floor(clock[2] / 1000)
    -- The uptime is a difference of whole seconds.
    local start = (clock[1] - uptime + 1) * 1000
    local stored = redis.call('GETRANGE', mark, '0', '99')
    local marked = tonumber(string.match(string.sub(stored, 1, 16), '^%d+$') or '')

    -- A clock that was set back puts the start into the future. The mark then names the server's run, which it has counted already.
    local run = (uptime < 0 or #stored > 16) and string.match(info, 'run_id:(%x+)')
    if run == string.sub(stored, 18) then
        start = 0
    end

    local since = math.min(math.max(marked or now_ms + 1, start), now_ms + 1)
    if now_ms < since + grace then
        grace_left = since + grace - now_ms
    end
    if grace_left and since ~= marked then
        local text = digits(since)
        if run then
            -- Version 0.4.0 reads the first 16 bytes.
            text = string.rep('0', 16 - #text) .. text .. ' ' .. run
        end
        -- A server without memory refuses this, and still has to take releases.
        is_mark_new = redis.pcall('SET', mark, text, 'PX', '315360000000').ok
    end
end
