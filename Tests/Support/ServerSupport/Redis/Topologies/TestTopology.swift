import DistributedLocks
import Foundation
import Logging

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// Real servers that are one store together: sentinels with their replication group, or a cluster.
protocol TestTopology: Sendable {
    /// The servers with data.
    var servers: [TestRedisServer] { get }
    /// The sentinels; none in a cluster.
    var sentinels: [TestRedisServer] { get }
    /// The URL, without options.
    var url: String { get }

    /// The server that takes writes for a key now.
    func primary(of key: String) async throws -> TestRedisServer

    /// Whether all servers agree on the primaries, and would notice a failure.
    func isSettled() async throws -> Bool
}

/// The topologies, for tests that run on both.
enum TopologyKind: CaseIterable, Sendable {
    case sentinel, cluster

    /// Runs the servers as long as the body runs.
    func with(
        _ kind: ServerKind = .system,
        firstPrimaryOn machine: NetworkNamespace? = nil,
        persistence: TestRedisServer.Options.Persistence = .none,
        _ body: (any TestTopology) async throws -> Void
    ) async throws {
        switch self {
        case .sentinel:
            try await TestSentinels.with(kind, firstPrimaryOn: machine, persistence: persistence) { try await body($0) }
        case .cluster:
            try await TestRedisCluster.with(kind, firstPrimaryOn: machine, persistence: persistence) {
                try await body($0)
            }
        }
    }
}

extension TestTopology {
    /// Runs the body with servers that `start` makes and adds to the list, and ends them, however that ends.
    static func run(
        _ start: (Shared<[TestRedisServer]>) async throws -> Self,
        _ body: (Self) async throws -> Void
    ) async throws {
        let made = Shared<[TestRedisServer]>([])
        try await withCleanup({ for server in made.withLock({ $0 }) { try await server.kill() } }) {
            let topology = try await onFreePorts { try await start(made) }
            try await topology.settle()
            try await topology.markAsOld()
            try await body(topology)
        }
    }

    /// Writes the marks of primaries that have lost no lock for long.
    func markAsOld(prefix: String = "") async throws {
        for server in servers where try await server.info("role") == "master" {
            var slot: Int?
            if sentinels.isEmpty {
                let own = try await server.slotMap.filter { $0.port == server.port }
                slot = SlotMap.markSlot(skipping: 0) { slot in own.contains { $0.slots.contains(slot) } }
            }
            try await server.markAsOld(prefix: prefix, slot: slot)
        }
    }

    /// Sets after how long the servers give up on a silent one. At first that is a minute, so that no stall of a busy
    /// machine begins a failover.
    func setDownAfter(milliseconds: Int) async throws {
        for sentinel in sentinels where sentinel.isAwake {
            try await sentinel.must("SENTINEL", "SET", TestSentinels.name, "down-after-milliseconds", "\(milliseconds)")
        }
        for node in servers where sentinels.isEmpty && node.isAwake {
            try await node.must("CONFIG", "SET", "cluster-node-timeout", "\(milliseconds)")
        }
    }

    /// The logs of all servers, each from its end.
    var logs: String { (servers + sentinels).map { "\n-- \($0.address)\n\($0.log.suffix(1_500))" }.joined() }

    /// Waits until the servers agree, and each replica has all data.
    func settle() async throws {
        try await waitUntil("settled servers", details: { logs }) {
            try await Task.sleep(for: .milliseconds(50))
            for server in servers where try await server.info("master_link_status") == "down" { return false }
            return try await isSettled()
        }
    }

    /// The replicas of a server.
    func replicas(of primary: TestRedisServer) async throws -> [TestRedisServer] {
        var replicas: [TestRedisServer] = []
        for server in servers where server.isAwake && server !== primary {
            if try await server.info("master_port") == "\(primary.port)" { replicas.append(server) }
        }
        return replicas
    }

    /// Waits until the replicas have all that the primary of a key has written.
    ///
    /// - Returns: The primary.
    @discardableResult
    func replicate(_ key: String) async throws -> TestRedisServer {
        let primary = try await primary(of: key)
        for replica in try await replicas(of: primary) { try await replica.waitUntilCaughtUp(with: primary) }
        return primary
    }

    /// Waits until another server has taken a key over.
    @discardableResult
    func successor(of former: TestRedisServer, for key: String) async throws -> TestRedisServer {
        var found = former
        try await waitUntil("a failover", details: { logs }) {
            try await Task.sleep(for: .milliseconds(20))
            found = try await primary(of: key)
            return found !== former
        }
        return found
    }

    /// The locks and waiters in all primaries.
    func remainsOfLocks() async throws -> [String] {
        var remains: [String] = []
        for server in servers where try await server.info("role") == "master" {
            remains += try await server.remainsOfLocks()
        }
        return remains
    }

    /// Runs clients as long as the body runs. By default they do not pause after a failover.
    func withClients(
        _ count: Int,
        query: String = TestRedisServer.noPause,
        _ body: ([LockService]) async throws -> Void
    ) async throws {
        let stores = try (0..<count).map { _ in try RedisStore(RedisConfiguration(url: url + query), logger: .quiet) }
        try await closing(all: stores.map(LockService.quiet), body)
    }
}

extension LockService {
    /// Waits until the client uses a server for a name, and so many waiters are alive there.
    func waitFor(_ server: TestRedisServer, of name: String, waiters: Int? = nil) async throws {
        try await retryUntil("\(name) at \(server.address)") {
            let status = try await self.status(of: name)
            return status.server == server.address && (waiters == nil || status.waiters.count == waiters)
        }
    }

    /// A service that logs nothing.
    static func quiet(_ store: RedisStore) -> LockService {
        var configuration = LockConfiguration()
        configuration.logger = .quiet
        return LockService(store, configuration: configuration)
    }
}

extension TestRedisServer {
    /// Sends a command that has to succeed.
    func must(_ words: String...) async throws {
        let reply = try await command(words)
        if case .error(let text) = reply { throw TestFailure("\(words.prefix(4)) at \(address): \(text)") }
    }

    /// Whether the process runs, and is neither frozen nor cut off.
    var isAwake: Bool {
        guard let pid, let status = try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8) else {
            return false
        }
        return !status.contains(") T ") && machine?.isPlugged != false
    }
}
