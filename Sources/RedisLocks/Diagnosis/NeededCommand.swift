/// A command that locks use, how to try it without a change, and what its lack costs.
struct NeededCommand {
    /// What does not work without a command.
    enum Cost: String, CaseIterable {
        case locks = "locks do not work"
        case waiting = "no claim can wait"
        case confirmation = "replicas= does not work"
        case durability = "jobs, sequences and detached leases cannot wait for replicas"
        case messages = "hand-overs are slower"
        case deadWaiters = "a waiter that has died can block the queue"
        case lateRequests = "a late request can block a lock for one lease"
        case tracking = "a lost lock is noticed later"
        case listing = "list does not work"
        case migration = "a lock cannot be used while its slot moves key by key"

        var isFatal: Bool { [.locks, .waiting, .confirmation].contains(self) }
    }

    /// As `ACL SETUSER` writes it, without the plus.
    let right: String
    /// A server checks the right before the arguments, so a command that would write has arguments that it refuses.
    let command: RedisCommand
    /// A script that calls the command with valid arguments, if scripts use it. It has the keys of a lock that no
    /// client uses, and a channel as its argument.
    let script: String?
    let cost: Cost

    /// For example `CLIENT KILL`.
    var name: String { right.uppercased().replacing("|", with: " ") }

    /// Describes a command. `call` is the rest of its arguments in a script, in Lua.
    init(_ name: StaticString, _ words: String..., sub: String? = nil, call: String? = nil, cost: Cost = .locks) {
        var command = RedisCommand(name)
        for word in [sub].compactMap(\.self) + words { command.append(word) }
        let names = ["\(name)", sub].compactMap(\.self)
        right = names.joined(separator: "|").lowercased()
        self.command = command
        script = call.map { call in
            let arguments = names.map { "'\($0)'" } + (call.isEmpty ? [] : [call])
            return "redis.call(\(arguments.joined(separator: ", ")))"
        }
        self.cost = cost
    }

    /// The commands that can be tried without making a key. `waiting` is the cost of a missing `WAIT`.
    static func harmless(lock: String, fence: String, channel: String, isCluster: Bool, waiting: Cost) -> [Self] {
        let (key, field) = ("KEYS[1]", "KEYS[1], 'x'")
        var all: [Self] = [
            Self("DEL", lock, fence, call: key), Self("EVALSHA", "0", "1", lock), Self("EVAL", "return 1", "1", lock),
            Self("TIME", call: ""), Self("GETRANGE", lock, "0", "0", call: "\(key), '0', '0'"),
            Self("SETRANGE", lock, "-1", "x", call: "\(key), '0', ''"),
            Self("SET", lock, "x", "PX", "0", call: "\(field), 'XX', 'PX', '1', 'GET'"),
        ]
        all += [
            Self("EXISTS", lock, call: key), Self("TYPE", lock, call: key), Self("PTTL", lock, call: key),
            Self("PEXPIRE", lock, "1", call: "\(key), '1'"), Self("PEXPIREAT", lock, "1", call: "\(key), '1'"),
        ]
        all += [
            Self("HGET", fence, "x", call: field), Self("HMGET", fence, "x", call: field),
            Self("HEXISTS", fence, "x", call: field), Self("HDEL", fence, "x", call: field),
            Self("HLEN", fence, call: key), Self("HKEYS", fence, call: key),
        ]
        all += [
            Self("ZADD", fence, "x", "x", call: "\(key), 'XX', '1', 'x'"), Self("ZREM", fence, "x", call: field),
            Self("ZRANK", fence, "x", call: field), Self("ZRANGE", fence, "0", "0", call: "\(key), '0', '0'"),
            Self("ZSCORE", fence, "x", call: field), Self("ZCARD", fence, call: key),
        ]
        all += [
            Self("SUBSCRIBE", channel, cost: .waiting), Self("WAIT", "x", "x", cost: waiting),
            Self("PUBLISH", channel, "hello", call: "ARGV[1], 'hello'", cost: .messages),
            Self("PUBSUB", sub: "NUMSUB", call: "ARGV[1]", cost: .deadWaiters), Self("SCAN", "x", cost: .listing),
        ]
        all += [
            Self("CLIENT", sub: "INFO", cost: .lateRequests),
            Self("CLIENT", "ID", "0", sub: "KILL", cost: .lateRequests),
            Self("CLIENT", "x", sub: "TRACKING", cost: .tracking), Self("CLIENT", "x", sub: "CACHING", cost: .tracking),
        ]
        return isCluster ? all + [Self("ASKING", cost: .migration)] : all
    }

    /// The commands that make a key, which the last one deletes.
    static func writing(fence: String) -> [Self] {
        [
            Self("HSET", fence, "x", "x", "x", call: "KEYS[2], 'x', 'x'"),
            Self("DEL", fence, call: "KEYS[1], KEYS[2]"),
        ]
    }
}
