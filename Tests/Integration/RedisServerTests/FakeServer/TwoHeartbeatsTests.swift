import DistributedLocks
import DistributedLocksTesting
import NIOCore
import Testing

@testable import NetworkTestSupport
@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// A waiter that the server has forgotten, of which two heartbeats learn.
@Suite(.ownThread) struct TwoHeartbeatsTests {
    /// The last waiter of a lock leaves while its heartbeat is under way, and another one comes. The process stands
    /// still until all answers are there, and the server has lost its data: the waiter asks anew.
    private func run(_ seed: UInt64, isTraced: Bool = false) -> RedisSimulation {
        var conditions = RedisConditions(.uncontended, replicas: 0)
        conditions.troubles = [RedisTrouble.operators.rawValue]
        let simulation = RedisSimulation(
            SimulationPlan(conditions, seed: seed, scene: .uncontended),
            isTraced: isTraced
        )
        simulation.after(.milliseconds(600)) { [unowned simulation] in
            guard let connection = simulation.redis.connect(to: 0) else { return }
            let words = ByteBuffer(bytes: RESPStream.encode(["SET", "a", "foreign", "PX", "60000"]))
            let now = LeaseClock.Instant(offset: .nanoseconds(simulation.now))
            simulation.redis.receive(words, on: connection, at: now)
        }
        simulation.after(.milliseconds(700)) { [unowned simulation] in
            simulation.storeProcesses[0].want("a", waitLimit: nil, for: .milliseconds(200))
        }
        // Between 0.25 and 2 ms for the answer, after which the first heartbeat leaves at once.
        simulation.after(.milliseconds(702)) { [unowned simulation] in
            let process = simulation.storeProcesses[0]
            simulation.users.last?.cancel()
            process.want("a", waitLimit: nil, for: .milliseconds(200))
            process.schedule(.microseconds(10)) { process.pause(for: .milliseconds(50)) }
        }
        simulation.after(.milliseconds(720)) { [unowned simulation] in
            RedisServerTrouble(simulation).deleteAll()
        }
        simulation.run()
        return simulation
    }

    @Test func `The waiter is asked for once, and keeps what it is granted`() {
        for seed: UInt64 in 0..<200 {
            let simulation = run(seed)
            var trace: String { (run(seed, isTraced: true).trace ?? []).joined(separator: "\n") }
            #expect(simulation.violation == nil, "seed \(seed):\n\(trace)")
            #expect(simulation.checker.grants == 2, "seed \(seed):\n\(trace)")
        }
    }
}
