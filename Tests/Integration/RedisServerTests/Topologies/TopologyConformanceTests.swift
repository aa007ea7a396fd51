import DistributedLocks
import DistributedLocksTesting
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

@Suite struct TopologyConformanceTests {
    /// The checks share the servers, each with a key prefix of its own.
    @Test(arguments: [(TopologyKind.sentinel, ServerKind.system), (.cluster, .system), (.cluster, .valkey9)])
    func conforms(_ topology: TopologyKind, _ kind: ServerKind) async throws {
        try await topology.with(kind) { servers in
            await withTaskGroup(of: Void.self) { group in
                for (index, check) in StoreConformance.checks.enumerated() {
                    if index >= 3 { await group.next() }
                    group.addTask {
                        await #expect(throws: Never.self, "\(check)") {
                            try await servers.markAsOld(prefix: "c\(index):")
                            try await Self.run(check, on: servers, at: "\(servers.url)?prefix=c\(index):")
                        }
                    }
                }
            }
        }
    }

    private static func run(_ check: ConformanceCheck, on servers: any TestTopology, at url: String) async throws {
        try await TopologyProxies.with(servers) { proxies in
            let hasFirst = Shared(false)
            var fixture = StoreFixture {
                let isFirst = hasFirst.withLock { hasFirst in
                    defer { hasFirst = true }
                    return !hasFirst
                }
                return try isFirst ? proxies.store(url) : RedisStore(url)
            }
            fixture.shortTTL = .milliseconds(600)
            fixture.rounds = 20
            fixture.limit = waitTimeout
            fixture.network = proxies
            _ = try await check.run(on: fixture)
        }
    }
}
