import DistributedLocksTesting
import TestSupport

@testable import RedisLocks

/// One thing that is done to a real server and to the fake one.
enum ComparedStep {
    /// A client sends a command.
    case command(client: Int, [String])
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
        case 2: return .memory(isFull: chance(2))
        case 3...35: return .command(client: client, script())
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

    private mutating func share(_ owner: Int) -> [String] {
        chance(3)
            ? [Self.owner(owner)] : [one(["s", "s", "s", "p2", "p2"]), ttl(), Self.owner(owner), claim(owner)[5]]
    }

    /// One of the project's scripts.
    private mutating func script() -> [String] {
        let owner = number(5)
        let (lock, queue, clients) = (Self.keys[0], Self.keys[2], Self.keys[3])
        let (script, keys, words): (Script, [String], [String]) =
            switch number(25) {
            case 0...7: (.acquire, Self.keys, claim(owner) + [one(["1", "1", "1", "0"])])
            case 8...12: (.release, Self.keys, [Self.owner(owner)] + (chance(6) ? [ttl()] : []))
            case 13...14: (.heartbeat, Self.keys, (0...number(3)).flatMap { claim((owner + $0) % 5) })
            case 15: (.renew, Self.keys, [Self.owner(owner), chance(4) ? "0" : ttl()])
            case 16: (.free, [lock], ["\(Self.owner(owner)) dlock"])
            case 17:
                (
                    .free, [lock] + Self.keys.prefix(3),
                    ["\(Self.owner(number(5))) dlock", ttl(), Self.owner(owner), claim(owner)[5]]
                )
            case 18...19:
                (.status, [lock, queue, clients], ["0", one(["-1", "0", "1"]), "0", one(["-1", "0", "1"])])
            case 20...22: (.share, Self.keys, (0...number(4)).flatMap { share((owner + $0) % 5) })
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
        switch number(7) {
        case 0: return setting(key)
        case 1: return [one(["GET", "TYPE", "EXISTS", "INCR", "get"]), key]
        case 2: return [one(["DEL", "EXISTS"]), key, self.key()]
        case 3: return ["PTTL", key]
        case 4: return [one(["PEXPIRE", "PEXPIREAT"]), key, one(["100000", "300000", "-5", "0", "x"])]
        case 5: return onHash(key)
        default: return onSortedSet(key)
        }
    }

    private mutating func setting(_ key: String) -> [String] {
        // The keys of the scripts hold times. A part of a time differs between servers, and is not known as one.
        let timeless = Self.keys.contains(key) ? "a" : key
        if chance(4) { return ["GETRANGE", timeless, integer(), integer()] }
        if chance(6) { return ["SETRANGE", timeless, one(["0", "2", "-1", "x"]), one(["", "ab"])] }
        let endings = [[], ["GET"], ["PX", "100000"], ["PX", "100000", "GET"], ["PX", "0"], ["PX"]]
        let options = (chance(3) ? ["NX"] : []) + endings[number(endings.count)]
        return ["SET", key, one(["", "1", "10", "text", "x y"])] + options
    }

    private mutating func onHash(_ key: String) -> [String] {
        switch number(6) {
        case 0: ["HSET", key, field(), "1"]
        case 1: ["HSET", key, field(), "1", field()] + (chance(2) ? ["2"] : [])
        case 2: ["HGET", key, field()]
        case 3: ["HMGET", key, field(), field()]
        case 4: ["HDEL", key, field(), field()]
        default: [one(["HKEYS", "HLEN"]), key]
        }
    }

    private mutating func onSortedSet(_ key: String) -> [String] {
        switch number(8) {
        case 0: ["ZADD", key, one(["1", "2", "-3", "2.5", "x", "1e3", "inf"]), field()]
        case 1: ["ZADD", key, "NX", one(["1", "2", "-3", "2.5", "x", "1e3", "inf"]), field()]
        case 2: ["ZADD", key, "5", field(), integer(), field()]
        case 3: ["ZRANGE", key, integer(), integer()] + (chance(2) ? ["WITHSCORES"] : [])
        case 4: [one(["ZSCORE", "ZRANK"]), key, field()]
        case 5: ["ZREM", key, field(), field()]
        case 6: ["ZPOPMIN", key] + (chance(2) ? [integer()] : [])
        default: ["ZCARD", key]
        }
    }

    private mutating func messaging(_ client: Int) -> [String] {
        let channel = one(["x", "y", "dlock:\(Self.name(number(Self.clients)))"])
        guard client < Self.clients - 1 else { return ["PUBLISH", channel, "text"] }
        switch number(4) {
        case 0: return ["SUBSCRIBE", "x", "y"]
        case 1: return ["PSUBSCRIBE", one(["x*", "*y", "*"])]
        case 2: return ["PUBSUB", "NUMSUB", channel, "x"]
        default: return ["PUBLISH", channel, "text"]
        }
    }

    private mutating func scripting() -> [String] {
        switch number(6) {
        case 0: ["SCRIPT", "FLUSH"]
        case 1: ["EVALSHA", "0000", "0"]
        default: ["EVAL", ComparedStep.texts[number(ComparedStep.texts.count)], "2", key(), key(), "1", "x"]
        }
    }

    private mutating func odd(_ client: Int) -> [String] {
        switch number(4) {
        case 0: chance(2) ? ["NONSENSE", "a"] : ["GET"]
        case 1...2 where client < Self.clients - 1: ["CLIENT", "CACHING", "YES"]
        default: chance(4) ? ["FLUSHALL"] : ["SCAN", "0", "MATCH", one(["*", "*:dlock*"]), "COUNT", "1000"]
        }
    }
}
