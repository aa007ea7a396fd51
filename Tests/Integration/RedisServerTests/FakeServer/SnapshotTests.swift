import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// A server with a restart grace returns with a snapshot that lacks the holder of `b`. The checker excuses no second
/// holder.
@Suite(.ownThread) struct SnapshotTests {
    private static let grace = Duration.seconds(4)

    /// The snapshot is taken at 0.3 s. User 0 gets `b` at 0.7 s, and then hears nothing more.
    private func scenario(_ topology: FakeOptions.Topology, crashes: [Duration]) -> Scenario {
        let scenario = Scenario(
            processes: 3,
            lasting: .seconds(12),
            topology: topology,
            troubles: [.requests, .losses]
        ) { $0.restartGrace = Self.grace }
        let taken = Duration.milliseconds(300)
        var snapshot: FakeKeyspace?
        scenario.at(taken) { snapshot = scenario.redis.instances[0].keyspace.snapshot() }
        scenario.want("b", by: 0, at: .milliseconds(700), for: .seconds(9))
        scenario.act(0, at: .milliseconds(900)) { $0.pause(for: .seconds(5)) }
        for crash in crashes {
            scenario.at(crash) {
                scenario.simulation.checker.serverIsRolledBack(to: taken.nanoseconds)
                scenario.redis.stop(0)
                scenario.redis.start(0, keepingData: false, snapshot: snapshot)
            }
        }
        return scenario
    }

    @Test(arguments: [1, 2])
    func `A replica that has copied the snapshot pauses when it takes over`(crashCount: Int) throws {
        let scenario = scenario(.cluster, crashes: (1...crashCount).map { .seconds($0) })
        scenario.at(.milliseconds(3_500)) {
            scenario.redis.promote(2)
            scenario.redis.follow(0, 2)
        }
        scenario.want("b", by: 2, at: .milliseconds(3_600))
        scenario.run()
        #expect(try #require(scenario.grant(of: 1)) >= .milliseconds(3_500) + Self.grace)
    }

    /// Without renewals, both leases would expire during the grace.
    @Test func `A step under leases that had ended starts after the grace`() throws {
        let scenario = scenario(.group, crashes: [.seconds(1)])
        let start = Shared<Duration?>(nil)
        scenario.act(1, at: .zero) { process in
            _ = Task(executorPreference: process.threads) { [service = process.service] in
                let origin = service.clock.now
                let leases = try await service.lock(all: ["b", "c"]).acquire().detach()
                try await service.clock.sleep(for: .milliseconds(400))
                for lease in leases { try await service.release(lease) }
                try await service.clock.sleep(for: .seconds(1))
                try await service.withLeases(leases) { _ in
                    start.withLock { $0 = origin.duration(to: service.clock.now) }
                }
            }
        }
        scenario.run()
        let time = start.withLock { $0 }
        #expect(try #require(time) >= .seconds(1) + Self.grace)
    }
}
