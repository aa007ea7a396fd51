import DistributedLocks

/// Finds the locks that may be in use on one server. The client scans, since some services refuse a script that does
/// not declare its keys.
struct LockSearch {
    let calls: ScriptCalls
    /// A slot of the server.
    let slot: Int

    private var prefix: String { calls.configuration.keyPrefix }

    /// How many pages are filtered while the scan goes on. A page can take five round trips of 1,000 requests each.
    /// Under a low limit of requests they are fewer, to leave room for locks.
    private var pagesBesideScan: Int { min(5, calls.configuration.limits.outstandingRequests / 4_000) }

    /// Scans the whole key space. Without a prefix, it finds a lock by the keys beside it.
    func locks() async throws -> Set<KeyBytes> {
        let pattern = prefix.isEmpty ? "*:dlock*" : "*\(Self.escaped(prefix))*"
        return try await withThrowingTaskGroup(of: [KeyBytes].self) { group in
            var found: Set<KeyBytes> = []
            var cursor = "0"
            var pages = 0
            repeat {
                let page = try await scan(from: cursor, pattern)
                cursor = page.next
                pages += 1
                group.addTask { try await locks(among: page.keys) }
                if pages > pagesBesideScan, let locks = try await group.next() { found.formUnion(locks) }
            } while cursor != "0"
            for try await locks in group { found.formUnion(locks) }
            return found.filter { $0.bytes.starts(with: prefix.utf8) }
        }
    }

    private func locks(among keys: [KeyBytes]) async throws -> [KeyBytes] {
        var (locks, fenced, others) = ([KeyBytes](), [KeyBytes](), [KeyBytes]())
        for key in keys {
            switch LockKeys.companion(key) {
            case (let lock, .queue)?, (let lock, .clients)?: locks.append(lock)
            case (let lock, .fence)?: fenced.append(lock)
            case (_, .note)?: break
            case nil: others.append(key)
            }
        }
        // Below a prefix every key is a lock.
        guard prefix.isEmpty else { return locks + others }
        return try await locks + KeyFilter(calls: calls, slot: slot).held(among: fenced)
    }

    private func scan(from cursor: String, _ pattern: String) async throws -> (next: String, keys: [KeyBytes]) {
        let command = RedisCommand("SCAN", cursor, "MATCH", pattern, "COUNT", "1000")
        let reply = try await calls.replies(to: [command], beside: slot).first
        if case .error(let error)? = reply { throw error.lockError(store: calls.configuration.label, doing: "SCAN") }
        guard let fields = reply?.elements, fields.count == 2, let next = fields[0].text, let keys = fields[1].elements
        else { throw calls.malformedReply(to: "SCAN") }
        return (next, keys.compactMap(KeyBytes.init))
    }

    /// A text as a pattern that matches only itself.
    private static func escaped(_ text: String) -> String {
        text.unicodeScalars.map { #"*?[]\"#.unicodeScalars.contains($0) ? "\\\($0)" : "\($0)" }.joined()
    }
}
