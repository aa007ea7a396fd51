@testable import RedisTestSupport
@testable import TestSupport

/// A Redis Cluster of real server processes for tests; by default three primaries, each with a replica. A migration or
/// failover returns only when every running node knows the new slot map.
struct TestRedisCluster: TestTopology {
    /// The initial primaries, followed by their replicas in the same order.
    let servers: [TestRedisServer]
    let primaryCount: Int
    let sentinels: [TestRedisServer] = []

    /// Runs the default cluster as long as the body runs. The first primary can be put into a network namespace, so
    /// that a test can cut it off.
    static func with(
        _ kind: ServerKind = .system,
        firstPrimaryOn machine: NetworkNamespace? = nil,
        persistence: TestRedisServer.Options.Persistence = .none,
        _ body: (TestRedisCluster) async throws -> Void
    ) async throws {
        try await run({ try await start(kind, machine, $0, persistence: persistence) }, body)
    }

    /// Runs a cluster without replicas as long as the body runs. Its nodes share the slots evenly.
    static func withPrimaries(
        _ count: Int,
        _ kind: ServerKind = .system,
        arguments: [String] = [],
        _ body: (TestRedisCluster) async throws -> Void
    ) async throws {
        try await run({ try await start(kind, nil, $0, primaries: count, replicas: 0, arguments: arguments) }, body)
    }

    private static func start(
        _ kind: ServerKind,
        _ machine: NetworkNamespace?,
        _ made: Shared<[TestRedisServer]>,
        persistence: TestRedisServer.Options.Persistence = .none,
        primaries: Int = 3,
        replicas: Int = 3,
        arguments: [String] = []
    ) async throws -> TestRedisCluster {
        let nodes = try (0..<primaries + replicas).map { index in
            try TestRedisServer(
                kind,
                .init(
                    role: .node,
                    persistence: persistence,
                    arguments: arguments,
                    cable: machine.map { ($0, index == 0) }
                )
            )
        }
        // Registers the nodes first, so that they are stopped even if the setup fails.
        made.withLock { $0 += nodes }
        for (index, node) in nodes.enumerated() {
            try await node.start()
            try await node.must("CLUSTER", "SET-CONFIG-EPOCH", "\(index + 1)")
            let (first, end) = (index * 16_384 / primaries, (index + 1) * 16_384 / primaries)
            if index < primaries { try await node.must("CLUSTER", "ADDSLOTSRANGE", "\(first)", "\(end - 1)") }
            for other in nodes[..<index] {
                try await node.must("CLUSTER", "MEET", other.host, "\(other.port)", "\(other.busPort ?? 0)")
            }
        }
        for (primary, replica) in zip(nodes, nodes[primaries...]) {
            let id = try await primary.nodeID
            try await waitUntil("a replica", details: { replica.log }) {
                try await replica.command(["CLUSTER", "REPLICATE", id]) == .status("OK")
            }
        }
        return TestRedisCluster(servers: nodes, primaryCount: primaries)
    }

    var url: String { "redis+cluster://\(servers.map(\.address).joined(separator: ","))" }

    func primary(of key: String) async throws -> TestRedisServer {
        guard let node = servers.first(where: \.isAwake) else { throw TestFailure("no node runs") }
        let slot = try await slot(of: key)
        var port: Int?
        // During a failover a node may know no primary for a moment.
        try await waitUntil("a primary", details: { logs }) {
            port = try await node.slotMap.first { $0.slots.contains(slot) }?.port
            return port != nil
        }
        guard let primary = servers.first(where: { $0.port == port }) else { throw TestFailure("no primary: \(logs)") }
        return primary
    }

    /// Whether all nodes agree on the slot map and the roles, and suspect no other node.
    func isSettled() async throws -> Bool {
        let map = try await servers[0].slotMap
        var primaries = 0
        for node in servers {
            let others = try await node.command(["CLUSTER", "NODES"]).text ?? ""
            // A node gives no vote to a replica whose primary it does not know yet.
            guard !others.contains("slave -"), !others.contains("handshake") else { return false }
            guard try await node.command(["CLUSTER", "INFO"]).text?.contains("cluster_state:ok") == true,
                try await node.slotMap == map, !others.contains("fail"), !others.contains("disconnected"),
                others.split(separator: "\n").count(where: { $0.contains("slave") }) == servers.count - primaryCount
            else { return false }
            if try await node.info("role") == "master" { primaries += 1 }
        }
        return primaries == primaryCount
    }

    /// The slot of a key, as the servers compute it.
    func slot(of key: String) async throws -> Int {
        try await servers.first(where: \.isAwake)?.command(["CLUSTER", "KEYSLOT", key]).number ?? -1
    }

    /// A running primary other than the one that serves the key.
    func otherPrimary(than key: String) async throws -> TestRedisServer {
        let own = try await primary(of: key)
        for node in servers.shuffled() where node !== own && node.isAwake {
            if try await node.info("role") == "master" { return node }
        }
        throw TestFailure("no other primary")
    }

    /// Moves the slot of a key, key by key. `halfway` runs when one key has moved.
    func migrate(_ key: String, to target: TestRedisServer, halfway: () async throws -> Void = {}) async throws {
        let (source, slot) = (try await primary(of: key), "\(try await slot(of: key))")
        let targetID = try await target.nodeID
        try await target.must("CLUSTER", "SETSLOT", slot, "IMPORTING", source.nodeID)
        try await source.must("CLUSTER", "SETSLOT", slot, "MIGRATING", targetID)
        for moved in 0..<1_000 {
            guard let next = try await source.command(["CLUSTER", "GETKEYSINSLOT", slot, "1"]).items.first?.text else {
                break
            }
            try await source.must("MIGRATE", target.host, "\(target.port)", next, "0", "10000")
            if moved == 0 { try await halfway() }
        }
        for node in [target, source] { try await node.must("CLUSTER", "SETSLOT", slot, "NODE", targetID) }
        try await waitUntilAllKnow(key, isAt: target)
    }

    /// Moves the slot of a key in one step, as Valkey 9 can.
    func migrateAtomically(_ key: String, to target: TestRedisServer) async throws {
        let slot = "\(try await slot(of: key))"
        try await primary(of: key).must("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.nodeID)
        try await waitUntilAllKnow(key, isAt: target)
    }

    /// Has the replica of a key's primary take over: with its consent, or by `FORCE` or `TAKEOVER`.
    @discardableResult
    func failOver(_ key: String, _ manner: [String] = []) async throws -> TestRedisServer {
        guard let replica = try await replicas(of: primary(of: key)).first else { throw TestFailure("no replica") }
        // A request may be turned down, or may run out of time.
        try await waitUntil("a failover", details: { logs }) {
            try await replica.command(["CLUSTER", "FAILOVER"] + manner)
            return try await poll(for: .seconds(6)) { try await replica.info("role") == "master" }
        }
        try await waitUntilAllKnow(key, isAt: replica)
        return replica
    }

    private func waitUntilAllKnow(_ key: String, isAt primary: TestRedisServer) async throws {
        let slot = try await slot(of: key)
        for node in servers where node.isAwake {
            try await waitUntil("the new slot map at \(node.address)", details: { logs }) {
                try await node.slotMap.first { $0.slots.contains(slot) }?.port == primary.port
            }
        }
    }
}

extension TestRedisServer {
    /// A range of hash slots, and the port of the primary that serves it.
    struct SlotRun: Equatable {
        let slots: ClosedRange<Int>
        let port: Int
    }

    var nodeID: String { get async throws { try await command(["CLUSTER", "MYID"]).text ?? "" } }

    var slotMap: [SlotRun] {
        get async throws {
            try await command(["CLUSTER", "SLOTS"]).items.map(\.items).map { run in
                SlotRun(slots: (run[0].number ?? 0)...(run[1].number ?? 0), port: run[2].items[1].number ?? 0)
            }
        }
    }
}
