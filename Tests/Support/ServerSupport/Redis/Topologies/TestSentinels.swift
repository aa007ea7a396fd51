@testable import RedisTestSupport
@testable import TestSupport

/// A primary, two replicas and three sentinels.
struct TestSentinels: TestTopology {
    static let name = "main"

    let servers: [TestRedisServer]
    let sentinels: [TestRedisServer]

    /// Runs them as long as the body runs. The sentinels know each other from their files, which spares some seconds.
    static func with(
        _ kind: ServerKind = .system,
        firstPrimaryOn machine: NetworkNamespace? = nil,
        persistence: TestRedisServer.Options.Persistence = .none,
        _ body: (TestSentinels) async throws -> Void
    ) async throws {
        try await run({ try await start(kind, machine, $0, persistence: persistence) }, body)
    }

    private static func start(
        _ kind: ServerKind,
        _ machine: NetworkNamespace?,
        _ made: Shared<[TestRedisServer]>,
        persistence: TestRedisServer.Options.Persistence
    ) async throws -> TestSentinels {
        let here = machine.map { ($0, false) }
        let primary = try TestRedisServer(kind, .init(persistence: persistence, cable: machine.map { ($0, true) }))
        let replicas = try (0..<2).map { _ in
            try TestRedisServer(kind, .init(persistence: persistence, primary: primary, cable: here))
        }
        let sentinels = try (0..<3).map { _ in try TestRedisServer(kind, .init(role: .sentinel, cable: here)) }
        made.withLock { $0 += [primary] + replicas + sentinels }
        for server in [primary] + replicas { try await server.start() }
        for replica in replicas { try await replica.waitForPrimary() }
        func id(_ sentinel: TestRedisServer) -> String { String(repeating: "\(sentinel.port)", count: 8) }
        for sentinel in sentinels {
            var lines = ["myid \(id(sentinel))", "monitor \(name) \(primary.host) \(primary.port) 2"]
            // With the stock 30 s, a stall of a busy machine could begin a failover.
            lines += ["down-after-milliseconds \(name) 60000"]
            // With the stock 3 minutes, an election without a winner is repeated only after 6, beyond `waitTimeout`.
            lines += ["failover-timeout \(name) 5000"]
            lines += replicas.map { "known-replica \(name) \($0.host) \($0.port)" }
            lines += sentinels.filter { $0 !== sentinel }.map {
                "known-sentinel \(name) \($0.host) \($0.port) \(id($0))"
            }
            try sentinel.folder.write(lines.map { "sentinel \($0)\n" }.joined(), to: TestRedisServer.sentinelFile)
            try await sentinel.start()
        }
        return TestSentinels(servers: [primary] + replicas, sentinels: sentinels)
    }

    var url: String { url(of: sentinels) }

    /// A URL that names some of the sentinels.
    func url(of sentinels: [TestRedisServer]) -> String {
        "redis+sentinel://\(sentinels.map(\.address).joined(separator: ","))/\(Self.name)"
    }

    func primary(of key: String) async throws -> TestRedisServer {
        let ports = try await namedPorts()
        let port = ports.first { port in 2 * ports.count { $0 == port } > ports.count } ?? ports.first
        guard let primary = servers.first(where: { $0.port == port }) else { throw TestFailure("no primary: \(logs)") }
        return primary
    }

    func isSettled() async throws -> Bool {
        let primary = try await primary(of: "")
        guard try await Set(namedPorts()).count == 1, try await replicas(of: primary).count == 2 else { return false }
        for sentinel in sentinels {
            guard try await sentinel.info("sentinel_tilt") == "0" else { return false }
            let own = try await sentinel.command(["SENTINEL", "MASTER", Self.name])
            let replicas = try await sentinel.command(["SENTINEL", "REPLICAS", Self.name]).items
            let peers = try await sentinel.command(["SENTINEL", "SENTINELS", Self.name]).items
            guard own["flags"] == "master",
                peers.allSatisfy({ ["sentinel", "sentinel,master_down"].contains($0["flags"]) }),
                replicas.allSatisfy({ $0["flags"] == "slave" && $0["master-link-status"] == "ok" })
            else { return false }
        }
        return true
    }

    /// Has a sentinel promote a replica, although the primary lives. The former primary takes writes for some more
    /// seconds.
    ///
    /// - Returns: The new primary.
    @discardableResult
    func forceFailover() async throws -> TestRedisServer {
        let former = try await replicate("")
        // A failover may be turned down, or may run out of time.
        try await waitUntil("a failover", details: { logs }) {
            try await Task.sleep(for: .milliseconds(20))
            let own = try await sentinels[0].command(["SENTINEL", "MASTER", Self.name])
            guard own["port"] == "\(former.port)" else { return true }
            if own["flags"] == "master" { try await sentinels[0].command(["SENTINEL", "FAILOVER", Self.name]) }
            return try await primary(of: "") !== former
        }
        return try await successor(of: former, for: "")
    }

    private func namedPorts() async throws -> [Int] {
        var ports: [Int] = []
        for sentinel in sentinels where sentinel.isAwake {
            let address = try await sentinel.command(["SENTINEL", "GET-MASTER-ADDR-BY-NAME", Self.name])
            ports += address.items.suffix(1).compactMap(\.number)
        }
        return ports
    }
}

extension Reply {
    /// The text of a field, in a list of names and values.
    subscript(field: String) -> String? { items.drop { $0.text != field }.dropFirst().first?.text }
}
