import Testing

@testable import RedisTestSupport
@testable import TestSupport

extension TestRedisServer {
    /// The locks and waiters in the server: keys, fields and members; fencing tokens and the modes of former holders,
    /// which must expire, are none of it.
    func remainsOfLocks() async throws -> [String] {
        var remains: [String] = []
        for key in try await keys() {
            let expires = try await command(["PTTL", key]).number ?? -2
            if key.hasSuffix(":fence") || key.hasSuffix(":clients"), expires == -1 { remains.append("\(key) for ever") }
            if key.hasSuffix(":clients") {
                let fields = try await command(["HKEYS", key]).items.compactMap(\.text)
                remains += fields.filter { !["mode", "limit", "passed"].contains($0) }.map { "\(key) \($0)" }
            } else if key.hasSuffix(":queue") {
                remains += try await command(["ZRANGE", key, "0", "-1"]).items.compactMap(\.text).map { "\(key) \($0)" }
            } else if !key.hasSuffix(":fence"), !key.hasSuffix(":note") || expires == -1 {
                remains.append(key)
            }
        }
        return remains
    }

    /// Waits until no lock and no waiter remains. A waiter has to be removed: its keys do not expire meanwhile.
    func waitUntilEmpty() async throws {
        for key in try await keys() where key.hasSuffix(":queue") || key.hasSuffix(":clients") {
            try await must("PEXPIRE", key, "900000", "GT")
        }
        try await waitUntil("an empty server") { try await remainsOfLocks().isEmpty }
    }

    /// Adds expiring strings of another program.
    func fillCache(keys count: Int) async throws {
        let script = "for n = 1, \(count) do redis.call('SET', 'cache:' .. n, string.rep('x', 50), 'EX', '3600') end"
        try await must("EVAL", script, "0")
    }

    /// How often a command was called, be it by clients or by scripts.
    func calls(_ command: String) async throws -> Int {
        let fields = try await info("cmdstat_\(command)") ?? ""
        return fields.split(separator: ",").first { $0.hasPrefix("calls=") }.flatMap { Int($0.dropFirst(6)) } ?? 0
    }

    /// The number of waiters for a lock. A pause is none, and has the score 0.
    func waiterCount(_ name: String) async throws -> Int {
        try await command(["ZCOUNT", "{\(name)}:dlock:queue", "1", "+inf"]).number ?? 0
    }

    /// Waits until so many clients are connected and listen: a client that does not listen is passed over at a
    /// hand-over.
    func waitForClients(_ count: Int) async throws {
        try await waitUntil("\(count) clients") {
            try await command(["PUBSUB", "CHANNELS", "dlock:*"]).items.count >= count
        }
    }

    /// Checks that a lock has neither a holder nor a waiter.
    func expectFree(_ name: String, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        let value = try await command(["GET", name])
        #expect(value == .null, "\(name) is free", sourceLocation: sourceLocation)
        #expect(try await waiterCount(name) == 0, "\(name) has no waiters", sourceLocation: sourceLocation)
    }

    /// Checks that these locks are free, and that every key expires.
    func expectClean(_ names: [String], sourceLocation: SourceLocation = #_sourceLocation) async throws {
        for name in names { try await expectFree(name, sourceLocation: sourceLocation) }
        for key in try await keys() {
            let left = try await command(["PTTL", key]).number
            #expect(left != -1, "\(key) never expires", sourceLocation: sourceLocation)
        }
    }
}
