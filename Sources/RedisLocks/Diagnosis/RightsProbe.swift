import DistributedLocks
import NetworkSupport

/// Finds the rights that a user lacks, by sending each command that locks use. A server checks the right before the
/// arguments, so commands that would write get arguments that it refuses.
///
/// The greeting has already shown that the user may listen and publish.
struct RightsProbe {
    private struct Probe {
        /// As `ACL SETUSER` writes it, without the plus.
        let right: String
        let command: RedisCommand
        var isNeeded = true
    }

    private let configuration: RedisConfiguration
    private let lock: String
    private let fence: String

    /// Prepares the probe, with the keys of a lock that no client uses.
    init(_ configuration: RedisConfiguration, _ keys: LockKeys) {
        self.configuration = configuration
        (lock, fence) = (keys.lock.text, keys.companion(.fence).text)
    }

    func run(_ server: Interview) async throws -> Finding {
        var lacks = try await lacking(among: probes, server)
        // No argument makes INCR fail, so its key has to be deleted.
        if !lacks.contains(where: { $0.probe.right == "del" }) {
            let counting = [Probe(right: "incr", command: RedisCommand("INCR", fence)), removal]
            lacks += try await lacking(among: counting, server)
        }
        guard !lacks.isEmpty else { return Finding.Check.rights.ok("the user has all that locks use") }
        let names = Set(lacks.map(\.text)).sorted().joined(separator: " ")
        let remedy = "Add them with ACL SETUSER. A command that was renamed needs its name back."
        return lacks.contains(where: \.probe.isNeeded)
            ? Finding.Check.rights.unfit("the user lacks \(names)", remedy: remedy)
            : Finding.Check.rights.warning("locks work, but not at their best: the user lacks \(names)", remedy: remedy)
    }

    private func lacking(among probes: [Probe], _ server: Interview) async throws -> [(probe: Probe, text: String)] {
        zip(probes, try await server.ask(probes.map(\.command))).compactMap { probe, reply in
            guard case .error(let error) = reply else { return nil }
            let message = error.message.lowercased()
            let isUnknown = message.hasPrefix("unknown command") || message.hasPrefix("unknown subcommand")
            guard error.code == "NOPERM" || isUnknown else { return nil }
            return (probe, isUnknown || message.contains("to run") ? "+\(probe.right)" : keyPatterns)
        }
    }

    private var keyPatterns: String {
        let prefix = configuration.keyPrefix
        return prefix.isEmpty ? "~*" : "~\(prefix)* ~{\(prefix)*"
    }

    private var removal: Probe { Probe(right: "del", command: RedisCommand("DEL", lock, fence)) }

    private var probes: [Probe] {
        var all = [
            removal, needed("EVALSHA", "0", "0"), needed("EVAL", "", "-1"), needed("TIME"),
            needed("GETRANGE", lock, "0", "0"), needed("SETRANGE", lock, "-1", "x"),
            needed("SET", lock, "x", "PX", "0"),
            needed("EXISTS", lock), needed("TYPE", lock), needed("PTTL", lock), needed("PEXPIRE", lock, "1"),
            needed("PEXPIREAT", lock, "1"), needed("HGET", fence, "x"), needed("HSET", fence, "x", "x", "x"),
            needed("HMGET", fence, "x"), needed("HEXISTS", fence, "x"), needed("HDEL", fence, "x"),
            needed("HLEN", fence), needed("HKEYS", fence), needed("ZADD", fence, "x", "x"), needed("ZREM", fence, "x"),
            needed("ZRANK", fence, "x"), needed("ZRANGE", fence, "0", "0"), needed("ZSCORE", fence, "x"),
            needed("ZCARD", fence), needed("ZPOPMIN", fence),
            Probe(right: "pubsub|numsub", command: RedisCommand("PUBSUB", "NUMSUB")),
            Probe(right: "scan", command: RedisCommand("SCAN", "x"), isNeeded: false),
            Probe(right: "client|info", command: RedisCommand("CLIENT", "INFO"), isNeeded: false),
            Probe(right: "client|kill", command: RedisCommand("CLIENT", "KILL", "ID", "0"), isNeeded: false),
            Probe(right: "client|tracking", command: RedisCommand("CLIENT", "TRACKING", "x"), isNeeded: false),
            Probe(right: "client|caching", command: RedisCommand("CLIENT", "CACHING", "x"), isNeeded: false),
        ]
        if configuration.requiredReplicas > 0 { all.append(needed("WAIT", "x", "x")) }
        if configuration.topology == .cluster { all.append(needed("ASKING")) }
        return all
    }

    private func needed(_ name: StaticString, _ words: String...) -> Probe {
        var command = RedisCommand(name)
        for word in words { command.append(word) }
        return Probe(right: "\(name)".lowercased(), command: command)
    }
}
