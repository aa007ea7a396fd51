import DistributedLocks
import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Follows the steps for Redis in docs/operating/maintenance.md.
@Suite struct MaintenanceTests {
    static let kinds = sized([ServerKind.system], soak: ServerKind.allCases)

    @Test func `A manual failover in a cluster loses no lock`() async throws {
        try await TestRedisCluster.with { cluster in
            try await MaintenanceLoad.run(on: cluster.url) { try await cluster.failOver("contended-0") }
        }
    }

    @Test(arguments: kinds)
    func `FAILOVER between several hosts loses no lock`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind) { primary in
            try await primary.withReplica { replica in
                try await MaintenanceLoad.run(on: "redis://\(primary.address),\(replica.address)") {
                    try await waitForSuccess(of: "an online replica") { try await primary.must("FAILOVER") }
                    try await waitUntil("the promotion") { try await replica.info("role") == "master" }
                }
            }
        }
    }

    @Test(arguments: kinds)
    func `A clean restart of a server with snapshots loses no lock`(_ kind: ServerKind) async throws {
        try await TestRedisServer.with(kind, .init(persistence: .snapshots)) { server in
            try await MaintenanceLoad.run(on: server.url) { try await server.restart(keepingData: true) }
        }
    }
}
