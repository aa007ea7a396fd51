import DistributedLocks
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport
@testable import ZooKeeperFake

extension EnsembleTests {
    /// Clients that come while the servers have no leader, and refuse all clients.
    @Suite struct ElectionTests {
        /// Takes a lock with a new client, and releases it.
        private static func request(_ number: Int, at url: String, timeout: Duration) async throws {
            try await closing(LockService(try ZooKeeperStore(url))) { service in
                let lease = try await service.lock("job-\(number)").acquire(timeout: timeout)
                await lease.release()
            }
        }

        @Test func `A claim that can wait is served after the election, and one that cannot fails at once`()
            async throws
        {
            try await EnsembleScene.with { scene in
                let url = "zookeeper://\(scene.ensemble.addresses)\(scene.folder)?connect-wait=1h"
                let follower = try await scene.ensemble.stallElection()
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for number in 0..<20 {
                        group.addTask { try await Self.request(number, at: url, timeout: waitTimeout) }
                    }
                    await expectError("unreachable") { try await Self.request(100, at: url, timeout: .zero) }
                    try await follower.start()
                    try await group.waitForAll()
                }
            }
        }
    }
}
