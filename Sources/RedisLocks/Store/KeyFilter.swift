import DistributedLocks
import NetworkSupport

/// Finds the locks that one of our clients holds alone, among the keys that have a fence.
///
/// A fence outlasts its lock, so such a key may be gone, or belong to another program by now.
struct KeyFilter {
    /// The server does nothing else during a script.
    private static let keysPerScript = 300

    let calls: ScriptCalls
    /// A slot of the server.
    let slot: Int

    /// Uses a script where the server takes all keys in one, and otherwise plain commands.
    func held(among keys: [KeyBytes]) async throws -> [KeyBytes] {
        guard calls.configuration.topology != .cluster, !calls.restrictions.hasShards else {
            return try await askWithCommands(keys)
        }
        do {
            return try await askWithScript(keys)
        } catch let error as RESPError where !error.isTransient {
            // There are shards, or this user may not read one of the keys.
            return try await askWithCommands(keys)
        }
    }

    private func askWithScript(_ keys: [KeyBytes]) async throws -> [KeyBytes] {
        let candidates = keys.compactMap(calls.name).compactMap { try? calls.keys(of: $0) }
        var held: [KeyBytes] = []
        for batch in candidates.batches(of: Self.keysPerScript) {
            held += try await calls.run(SiftRequest(candidates: batch)).value
        }
        return held
    }

    /// Of another program's value one byte is read as a rule, and only if it expires.
    private func askWithCommands(_ keys: [KeyBytes]) async throws -> [KeyBytes] {
        let expiring = try await filter(keys, by: "PTTL") { $0.number ?? 0 > 0 }
        let strings = try await filter(expiring, by: "TYPE") { $0.text == "string" }
        let spaced = try await filter(strings, by: "GETRANGE", ["32", "32"]) { $0.text == " " }
        let similar = try await filter(spaced, by: "GETRANGE", ["0", "38"]) { reply in
            let words = reply.text?.split(separator: " ", omittingEmptySubsequences: false) ?? []
            return words.count == 3 && OwnerID(words[0]) != nil && words[1].allSatisfy(\.isLowercase)
        }
        return try await filter(similar, by: "GETRANGE", ["0", "4095"]) { reply in
            let fields = reply.text?.utf8.split(separator: UInt8(ascii: " "), maxSplits: 4) ?? []
            return fields.count == 5 && ClientText(Substring(fields[4])) != nil
        }
    }

    private func filter(
        _ keys: [KeyBytes],
        by name: StaticString,
        _ arguments: [String] = [],
        _ isIncluded: (RESPValue) -> Bool
    ) async throws -> [KeyBytes] {
        let commands = keys.map { key in
            var command = RedisCommand(name)
            command.append(key)
            for argument in arguments { command.append(argument) }
            return command
        }
        let replies = try await calls.replies(to: commands, beside: slot)
        let passed = zip(keys, replies).filter { _, reply in
            guard case .error(let error) = reply else { return isIncluded(reply) }
            // The key is on another node by now, so only its status can tell.
            return ["MOVED", "ASK"].contains(error.code)
        }
        return passed.map(\.0)
    }
}
