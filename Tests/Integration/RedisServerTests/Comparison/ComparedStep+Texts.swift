@testable import RedisLocks

extension ComparedStep {
    /// Scripts that show how values become replies, and replies values.
    static let texts = [
        "return 1", "return 3.9", "return -3.9", "return 'text'", "return true", "return false", "return nil",
        "return {}",
        "return {1, 2, nil, 4}", "return {1, {'a', {true, false}}, 'b'}", "return {ok = 'fine'}",
        "return {err = 'MY fault'}",
        "return redis.error_reply('MY fault')", "return redis.error_reply('fault')",
        "return redis.error_reply('-MY fault')",
        "return redis.status_reply('fine')", "return redis.sha1hex('')", "return redis.sha1hex(ARGV[2])",
        "return redis.call('GET', KEYS[1])", "return redis.pcall('GET', KEYS[1])",
        "return redis.call('HKEYS', KEYS[1])",
        "return redis.call('INCR', KEYS[1])", "return redis.call('SET', KEYS[1], 12)",
        "return redis.call('SET', KEYS[1], 0.1)", "return redis.call('SET', KEYS[1], 1e15 + 1)",
        "return redis.call('ZRANGE', KEYS[2], 0, -1, 'WITHSCORES')", "return redis.call('ZSCORE', KEYS[2], 'f')",
        "return redis.call('ZPOPMIN', KEYS[2])", "return redis.call('TYPE', KEYS[1])",
        "return redis.call('TYPE', KEYS[1]).ok",
        "return {redis.pcall('INCR', KEYS[1]), redis.pcall('HGET', KEYS[1], 'f')}", "return redis.call('NONSENSE')",
        "return redis.call('GET')", "return redis.call()", "return redis.call('SET', KEYS[1], {})",
        "return redis.call('SUBSCRIBE', 'x')", "return redis.pcall('NONSENSE')",
        "return redis.call('EXISTS', KEYS[1], KEYS[2])",
        "return undefined", "x = 1", "error('wrong')", "error({err = 'MY fault'})", "return this is no Lua",
        "local t = {} t[1] = KEYS[1] t[2] = ARGV[1] return t", "return #KEYS + #ARGV", "return tonumber(ARGV[1]) + 1",
        "redis.call('SET', KEYS[1], 'x') error('late')",
        "local r = redis.pcall('GET', KEYS[1]) return type(r) == 'table' and r.err or r",
        "return {redis.call('PUBLISH', 'x', 'from a script'), redis.call('PUBLISH', 'y', 'another')}",
        "return string.format('%.0f', 1e15)", "return tostring(1e15)", "return redis.call('DEL', KEYS[1], KEYS[2])",
        "if redis.call('EXISTS', KEYS[1]) == 1 then redis.call('PEXPIRE', KEYS[1], 100000) end return redis.call('PTTL', KEYS[1])",
        "return math.floor(2.5)", "return table.concat({'a', 'b'}, ARGV[2])",
    ]

    /// Commands in a fixed order, for the messages that a client gets.
    static let written: [(name: String, steps: [ComparedStep])] = [
        ("values", texts.map { .command(client: 0, ["EVAL", $0, "2", "k1", "k2", "1", "x"]) }),
        ("values in version 2", texts.map { .command(client: 2, ["EVAL", $0, "2", "k1", "k2", "1", "x"]) }),
        (
            "values with a hash and a sorted set",
            [
                .command(client: 0, ["HSET", "k1", "f", "1"]),
                .command(client: 0, ["ZADD", "k2", "1", "f", "2.5", "g"]),
            ] + texts.map { .command(client: 0, ["EVAL", $0, "2", "k1", "k2", "1", "x"]) }
        ),
        (
            "greetings",
            [
                ["HELLO", "4"],
                ["EVAL", "return 1", "2"],
                ["EVAL", "return 1", "-1"], ["EVAL", "return 1", "x"], ["WAIT", "0", "10"],
                ["WAIT", "1", "10"],
            ].map { .command(client: 0, $0) }
        ),
    ]
}
