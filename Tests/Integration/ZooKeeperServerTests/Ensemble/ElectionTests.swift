import DistributedLocks
import TestSupport
import Testing
import ZooKeeperLocks

@testable import ServerSupport
@testable import ZooKeeperFake

extension EnsembleTests {
    /// Clients that come while the servers have no leader, and refuse all clients.
    @Suite struct ElectionTests {
        /// What becomes of a client's first request, and how long that takes.
        private static func request(_ number: Int, at url: String, timeout: Duration) async throws -> (
            outcome: Result<Lease.ReleaseResult, any Error>, time: Duration
        ) {
            try await closing(LockService(try ZooKeeperStore(url))) { service in
                let start = ContinuousClock.now
                let outcome = await Task { try await service.lock("job-\(number)").acquire(timeout: timeout).release() }
                    .result
                return (outcome, ContinuousClock.now - start)
            }
        }

        @Test func `A claim that can wait is served after the election, and one that cannot fails at once`()
            async throws
        {
            try await EnsembleScene.with { scene in
                let url = "zookeeper://\(scene.ensemble.addresses)\(scene.folder)"
                try await scene.ensemble.leader().kill()
                try await withThrowingTaskGroup(of: Void.self) { group in
                    for number in 0..<20 {
                        group.addTask {
                            let patient = try await Self.request(number, at: url, timeout: waitTimeout)
                            #expect(patient.outcome.value != nil, "\(patient)")
                        }
                        group.addTask {
                            let impatient = try await Self.request(100 + number, at: url, timeout: .zero)
                            #expect(impatient.time < .seconds(20), "\(impatient)")
                        }
                    }
                    try await group.waitForAll()
                }
            }
        }
    }
}
