import DistributedLocks
import LinuxTestSupport
import TestSupport

@testable import KubernetesServerSupport
@testable import PostgresServerSupport
@testable import RedisServerSupport
@testable import ZooKeeperServerSupport

/// The stores that processes share.
enum RealStore: CaseIterable {
    case folder, redis, zookeeper, postgres, kubernetes

    /// Gives the body the URL of an empty store.
    func with(_ body: (String) async throws -> Void) async throws {
        switch self {
        case .folder:
            let folder = try TemporaryFolder()
            try await body(folder.path + "/store")
            withExtendedLifetime(folder) {}
        case .redis: try await TestRedisServer.with(.system) { try await body("redis://127.0.0.1:\($0.port)") }
        case .zookeeper:
            try await body(
                "zookeeper://127.0.0.1:\(try await SharedZooKeeper.server().port)\(SharedZooKeeper.freshPath())"
            )
        case .kubernetes: try await body(TestNamespace().url())
        case .postgres: try await body(TestSchema.new().url())
        }
    }
}
