-- Saves and restores the keys of the lock, since the search goes back to earlier states. A snapshot is a table:
--   keys     by name: its `kind`, its `ttl` in ms, and its `content`: a text, or a table of fields or of members
--   mark     the text of the server's mark. It has a snapshot of its own, since no script reads both it and the lock
--   places   by OWNER: the QUEUED that the claim was last given
--   issued   how many tokens were issued before the present microsecond
-- Equal snapshots get the same number. That is how the search recognizes a state that it has seen.

local LOCK_KEYS = { 'lock', 'fence', 'queue', 'clients' }

local function digits(number)
    return string.format('%.0f', number)
end

local function read_content(name, kind)
    if kind == 'string' then
        return redis.call('GET', name)
    end
    local list = kind == 'hash' and redis.call('HGETALL', name) or redis.call('ZRANGE', name, 0, -1, 'WITHSCORES')
    local content = {}
    for index = 1, #list, 2 do
        content[list[index]] = kind == 'hash' and list[index + 1] or digits(list[index + 1])
    end
    return content
end

local function read_keys()
    local keys = {}
    for _, name in ipairs(LOCK_KEYS) do
        local kind = redis.call('TYPE', name).ok
        if kind ~= 'none' then
            local ttl = redis.call('PTTL', name)
            assert(ttl > 0, 'the key ' .. name .. ' never expires')
            keys[name] = { kind = kind, ttl = ttl, content = read_content(name, kind) }
        end
    end
    return keys
end

local function write_key(name, key)
    if key.kind == 'string' then
        redis.call('SET', name, key.content)
    elseif key.kind == 'hash' then
        for field, value in pairs(key.content) do
            redis.call('HSET', name, field, value)
        end
    else
        for member, score in pairs(key.content) do
            redis.call('ZADD', name, score, member)
        end
    end
    redis.call('PEXPIRE', name, key.ttl)
end

local function write_keys(keys)
    redis.call('DEL', unpack(LOCK_KEYS))
    for name, key in pairs(keys) do
        write_key(name, key)
    end
end

-- JSON with sorted fields, so that equal snapshots have equal texts.
local function canonical_json(value)
    if type(value) ~= 'table' then
        return cjson.encode(value)
    end
    local fields = {}
    for name, inner in pairs(value) do
        fields[#fields + 1] = '"' .. name .. '":' .. canonical_json(inner)
    end
    table.sort(fields)
    return '{' .. table.concat(fields, ',') .. '}'
end

local function load_snapshot(number)
    if number == 0 then
        return { keys = {}, places = {}, issued = 0 }
    end
    return cjson.decode(redis.call('HGET', 'model:snapshots', number))
end

-- Returns its number.
local function save_snapshot(snapshot)
    local text = canonical_json(snapshot)
    local number = redis.call('HGET', 'model:numbers', text)
    if not number then
        number = redis.call('HLEN', 'model:numbers') + 1
        redis.call('HSET', 'model:numbers', text, number)
        redis.call('HSET', 'model:snapshots', number, text)
    end
    return tonumber(number)
end
