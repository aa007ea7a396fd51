import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import TestSupport

/// The rules of `MajorityWatch`.
@Suite(.ownThread) struct StalePrimaryTests {
    private static let grace = Duration.seconds(8)

    private func scenario(_ topology: FakeOptions.Topology) -> Scenario {
        Scenario(processes: 2, lasting: .seconds(30), topology: topology, troubles: [.requests, .failovers]) {
            $0.restartGrace = Self.grace
        }
    }

    /// Stalls the sentinels, or the primary that does not have `b`.
    private func stallVoters(of scenario: Scenario, from start: Duration, to end: Duration) {
        let redis = scenario.redis
        let voters = redis.sentinels.isEmpty ? redis.leaders.filter { $0 !== redis.leader(for: "b") } : redis.sentinels
        scenario.at(start) { for voter in voters { redis.stall(voter.index, true) } }
        scenario.at(end) { for voter in voters { redis.stall(voter.index, false) } }
    }

    @Test(arguments: [FakeOptions.Topology.sentinel, .cluster])
    func `A holder stops one grace after the last majority, though its primary renews`(_ topology: FakeOptions.Topology)
    {
        let scenario = scenario(topology)
        scenario.want("b", by: 0, at: .zero, for: .seconds(25))
        stallVoters(of: scenario, from: .seconds(2), to: .seconds(20))
        var losses: [Bool] = []
        for time in [Duration.seconds(5), .seconds(2) + Self.grace] {
            scenario.at(time) { losses.append(scenario.simulation.users[0].loss != nil) }
        }
        scenario.run()
        #expect(losses == [false, true])
    }

    @Test(arguments: [FakeOptions.Topology.sentinel, .cluster])
    func `No work begins without a fresh majority`(_ topology: FakeOptions.Topology) throws {
        let scenario = scenario(topology)
        scenario.want("b", by: 0, at: .zero, for: .milliseconds(100))
        stallVoters(of: scenario, from: .seconds(1), to: .seconds(6))
        scenario.want("b", by: 0, at: .milliseconds(2_100))
        scenario.run()
        #expect(try #require(scenario.grant(of: 1)) >= .seconds(6))
    }

    /// The lease is 4 s, and its last renewal at the former primary is at about 1.3 s.
    @Test(arguments: [(2_000, true), (4_600, false)])
    func `A holder moves to the new primary only with enough of its lease`(_ time: Int, _ keepsLock: Bool) {
        let scenario = scenario(.sentinel)
        scenario.want("b", by: 0, at: .zero, for: .seconds(20))
        scenario.at(.milliseconds(1_500)) { scenario.redis.stop(0) }
        scenario.at(.milliseconds(time)) {
            scenario.simulation.checker.locksMayBeLost()
            scenario.redis.promote(1)
            for sentinel in scenario.redis.sentinels { sentinel.learnPrimary() }
        }
        var isHeld: Bool?
        scenario.at(.seconds(10)) { isHeld = scenario.simulation.users[0].loss == nil }
        scenario.run()
        #expect(isHeld == keepsLock)
    }
}
