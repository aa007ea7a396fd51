import DistributedLocksTesting

@testable import RedisLocks

/// One thing that is done to a real server and to the fake one.
enum ComparedStep {
    /// A client sends a command.
    case command(client: Int, [String])
    /// A client sends commands that may begin a transaction, which ends with them.
    case transaction(client: Int, [[String]])
    /// A client ends the connection of another one, which connects again.
    case kill(client: Int, victim: Int)
    /// A key expires, and a client reads it.
    case expire(client: Int, key: String)
    /// The server has no memory for a while, or has it again.
    case memory(isFull: Bool)
}

/// Makes steps up.
struct ComparedStepWriter {
    private var random: SeededGenerator
    private var isFull = false
    /// The lock, and what stands beside it.
    static let lock = "lock"
    static let keys = [lock, "{lock}:dlock:fence", "{lock}:dlock:queue", "{lock}:dlock:clients"]
    /// How many clients there are. The last one speaks version 2 of the protocol.
    static let clients = 3

    init(seed: UInt64) { random = SeededGenerator(seed: seed) }

    /// The steps of a seed.
    static func steps(seed: UInt64, count: Int = 40) -> [ComparedStep] {
        var writer = ComparedStepWriter(seed: seed)
        return (0..<count).map { _ in writer.step() }
    }

    private mutating func step() -> ComparedStep {
        let client = number(Self.clients)
        switch number(60) {
        case 0: return .kill(client: client, victim: (client + 1 + number(Self.clients - 1)) % Self.clients)
        case 1: return .expire(client: client, key: key())
        case 2:
            isFull = chance(2)
            return .memory(isFull: isFull)
        // Versions differ in what a full server puts into a transaction.
        case 3...4 where !isFull:
            let commands = (0...number(3)).map { _ in chance(6) ? ["CLIENT", "CACHING", "YES"] : onKeys() }
            return .transaction(client: client, [["MULTI"]] + commands + [["EXEC"]])
        case 5...35: return .command(client: client, script())
        default: return .command(client: client, command(client))
        }
    }

    private mutating func number(_ limit: Int) -> Int { Int.random(in: 0..<limit, using: &random) }
    private mutating func chance(_ one: Int) -> Bool { number(one) == 0 }
    private mutating func one(_ words: [String]) -> String { words[number(words.count)] }

    /// An owner of a claim; the client that it belongs to is the same each time.
    static func owner(_ number: Int) -> String { String(repeating: "\(number)", count: 32) }

    /// What a client is called in values: it listens on `dlock:` and that.
    static func name(_ client: Int) -> String { String(repeating: ["a", "b", "c"][client], count: 32) }

    private mutating func ttl() -> String { one(["100000", "200000", "400000"]) }

    /// The arguments of a script that describe a claim.
    private mutating func claim(_ owner: Int) -> [String] {
        let mode = one(["x", "x", "x", "x", "s", "s", "p2", "p3"])
        let text = "5 \(Self.name(owner % Self.clients)) 7 host label"
        return [Self.owner(owner), mode, ttl(), one(["0", "0", "5000"]), "f\(owner)", text]
    }

    /// One of the project's scripts.
    private mutating func script() -> [String] {
        let owner = number(5)
        let (lock, queue, clients) = (Self.keys[0], Self.keys[2], Self.keys[3])
        let (script, keys, words): (Script, [String], [String]) =
            switch number(22) {
            case 0...7:
                (
                    .acquire, Self.keys,
                    claim(owner) + [
                        "1700000000000000", one(["1", "1", "1", "0"]),
                        one(["1000000000000000", "1000000000000000", "8000000000000000"]),
                    ]
                )
            case 8...12: (.release, Self.keys, [Self.owner(owner)] + (chance(6) ? [ttl()] : []))
            case 13...14: (.heartbeat, Self.keys, (0...number(3)).flatMap { claim((owner + $0) % 5) })
            case 15: (.renew, Self.keys, [Self.owner(owner), chance(4) ? "0" : ttl()])
            case 16...17: (.free, [lock], ["\(Self.owner(owner)) dlock"])
            case 18...19:
                (.status, [lock, queue, clients], ["0", one(["-1", "0", "1"]), "0", one(["-1", "0", "1"])])
            default: (.force, Self.keys, chance(3) ? ["owner", Self.owner(owner)] : ["any"])
            }
        let text = chance(2) ? ["EVALSHA", script.sha1] : ["EVAL", script.source]
        return text + ["\(keys.count)"] + keys + words
    }

    private mutating func key() -> String { chance(3) ? one(Self.keys) : one(["a", "b", "c"]) }
    private mutating func field() -> String { one(["f", "g", "h", ""]) }
    private mutating func integer() -> String { one(["0", "1", "-1", "2", "7", "x", "9223372036854775807", "1.5"]) }

    private mutating func command(_ client: Int) -> [String] {
        switch number(12) {
        case 9: messaging(client)
        case 10: scripting()
        case 11: odd(client)
        default: onKeys()
        }
    }

    private mutating func onKeys() -> [String] {
        let key = key()
        switch number(9) {
        case 0: return setting(key)
        case 1: return [one(["GET", "STRLEN", "TYPE", "EXISTS", "GETDEL", "INCR", "DECR", "get"]), key]
        case 2: return ["MGET", key, self.key(), "none"]
        case 3: return [one(["DEL", "UNLINK", "EXISTS"]), key, self.key()]
        case 4: return [one(["PTTL", "TTL", "PERSIST"]), key]
        case 5: return [one(["PEXPIRE", "PEXPIREAT"]), key, one(["100000", "300000", "-5", "0", "x"])]
        case 6: return onHash(key)
        case 7: return onSortedSet(key)
        default: return onCollection(key)
        }
    }

    private mutating func setting(_ key: String) -> [String] {
        // The keys of the scripts hold times. A part of a time differs between servers, and is not known as one.
        let timeless = Self.keys.contains(key) ? "a" : key
        if chance(4) { return ["GETRANGE", timeless, integer(), integer()] }
        if chance(6) { return ["SETRANGE", timeless, one(["0", "2", "-1", "x"]), one(["", "ab"])] }
        var words = ["SET", key, one(["", "1", "10", "text", "x y"])]
        for _ in 0..<number(3) {
            words +=
                [["NX"], ["XX"], ["GET"], ["PX", "100000"], ["EX", "200"], ["KEEPTTL"], ["PX", "0"], ["PX"]][number(8)]
        }
        return words
    }

    private mutating func onHash(_ key: String) -> [String] {
        switch number(8) {
        case 0: ["HSET", key, field(), "1"]
        case 1: ["HSET", key, field(), "1", field()] + (chance(2) ? ["2"] : [])
        case 2: ["HSETNX", key, field(), "3"]
        case 3: ["HGET", key, field()]
        case 4: ["HMGET", key, field(), field()]
        case 5: ["HDEL", key, field(), field()]
        case 6: [one(["HGETALL", "HKEYS", "HLEN"]), key]
        default: ["HEXISTS", key, field()]
        }
    }

    private mutating func onSortedSet(_ key: String) -> [String] {
        switch number(8) {
        case 0, 1: ["ZADD", key, one(["1", "2", "-3", "2.5", "x", "1e3", "inf"]), field()]
        case 2: ["ZADD", key, "5", field(), integer(), field()]
        case 3: ["ZRANGE", key, integer(), integer()] + (chance(2) ? ["WITHSCORES"] : [])
        case 4: [one(["ZSCORE", "ZRANK"]), key, field()]
        case 5: ["ZREM", key, field(), field()]
        case 6: ["ZPOPMIN", key] + (chance(2) ? [integer()] : [])
        default: ["ZCARD", key]
        }
    }

    private mutating func onCollection(_ key: String) -> [String] {
        switch number(6) {
        case 0: [one(["RPUSH", "LPUSH", "SADD"]), key, field(), field()]
        case 1: ["LRANGE", key, integer(), integer()]
        case 2: [one(["LLEN", "LPOP", "SCARD", "SMEMBERS"]), key]
        case 3: ["SREM", key, field(), field()]
        case 4: ["SISMEMBER", key, field()]
        default: ["APPEND", one(["a", "b", "c"]), field()]
        }
    }

    private mutating func messaging(_ client: Int) -> [String] {
        let channel = one(["x", "y", "dlock:\(Self.name(number(Self.clients)))"])
        guard client < Self.clients - 1 else { return ["PUBLISH", channel, "text"] }
        switch number(5) {
        case 0: return ["SUBSCRIBE", "x", "y"]
        case 1: return ["UNSUBSCRIBE", "x"]
        case 2: return [one(["PSUBSCRIBE", "PUNSUBSCRIBE"]), one(["x*", "[xy]", "?"])]
        case 3: return ["PUBSUB", "NUMSUB", channel, "x"]
        default: return ["PUBLISH", channel, "text"]
        }
    }

    private mutating func scripting() -> [String] {
        switch number(8) {
        case 0: ["SCRIPT", "LOAD", Script.all[number(Script.all.count)].source]
        case 1: ["SCRIPT", "EXISTS", Script.acquire.sha1, "0000"]
        case 2: ["SCRIPT", "FLUSH"]
        case 3: ["EVALSHA", "0000", "0"]
        default: ["EVAL", ComparedStep.texts[number(ComparedStep.texts.count)], "2", key(), key(), "1", "x"]
        }
    }

    private mutating func odd(_ client: Int) -> [String] {
        switch number(6) {
        case 0: [one(["EXEC", "DISCARD"])]
        case 1: chance(2) ? ["NONSENSE", "a"] : ["GET"]
        case 2, 3: ["CLIENT", "CACHING", one(["YES", "YES", "NO"])]
        case 4: ["CLIENT", "TRACKING", "ON"] + [["OPTIN"], ["OPTIN", "NOLOOP"], ["OPTIN", "NOLOOP"]][number(3)]
        default: chance(4) ? ["FLUSHALL"] : ["SCAN", "0", "COUNT", "1000"]
        }
    }
}
