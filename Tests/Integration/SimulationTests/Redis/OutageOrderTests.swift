import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import TestSupport

/// Six clients wait, and the lock is released or expires during an outage of a random length.
@Suite(.ownThread) struct OutageOrderTests {
    enum Outage: CaseIterable {
        case restart, emptyRestart, stall, loading
    }

    private static let seeds: Range<UInt64> = SimulationSeeds.areMany ? 0..<300 : 0..<4
    private static let waiters = 6

    private func simulation(seed: UInt64) -> RedisSimulation {
        var random = SeededGenerator(seed: seed)
        var conditions = RedisConditions(from: &random, flaw: nil)
        conditions.processes = 1 + Self.waiters
        conditions.latency = .milliseconds(2)
        conditions.storm = conditions.leaseTime * 3 + .seconds(10)
        conditions.troubles = ["one outage"]
        // Every fourth seed would change the modes.
        var plan = SimulationPlan(conditions, seed: seed * 4)
        plan.plannedRun.requests = 0
        return RedisSimulation(plan, isTraced: false)
    }

    private func begin(_ outage: Outage, lasting time: Duration, in simulation: RedisSimulation) {
        let redis = simulation.redis
        guard let server = redis.leader(for: "a") else { return }
        if outage == .stall {
            redis.stall(server.index, true)
            return simulation.after(time) { redis.stall(server.index, false) }
        }
        if outage == .emptyRestart { simulation.checker.forgiveAll() }
        redis.stop(server.index)
        simulation.after(outage == .loading ? .zero : time) {
            redis.start(server.index, keepingData: outage != .emptyRestart)
            server.troubles.isLoading = outage == .loading
        }
        simulation.after(time) { server.troubles.isLoading = false }
    }

    @Test func `Waiters that do not return cost one pause`() {
        for seed in Self.seeds {
            let simulation = simulation(seed: seed)
            for number in 0...Self.waiters {
                simulation.after(.milliseconds(700) * number) {
                    simulation.storeProcesses[number].want(
                        "a",
                        waitLimit: nil,
                        for: .milliseconds(number == 0 ? 5_050 : 0)
                    )
                }
            }
            simulation.after(.seconds(5)) {
                begin(.restart, lasting: .milliseconds(100), in: simulation)
                for process in simulation.storeProcesses[1...3] {
                    process.die()
                    simulation.checker.died(process)
                }
            }
            var isServed = false
            simulation.after(.milliseconds(9_500)) { isServed = simulation.users[4].token != nil }
            simulation.run()
            #expect(simulation.violation == nil, "seed \(seed)")
            #expect(isServed, "seed \(seed)")
        }
    }

    @Test(.serialized, arguments: Outage.allCases)
    func `Waiters keep their order`(through outage: Outage) {
        for seed in Self.seeds {
            let simulation = simulation(seed: seed)
            let lease = simulation.conditions.leaseTime
            let start = simulation.time(.seconds(5) ... .seconds(5) + lease)
            // In a shorter stall not every waiter misses a heartbeat. docs/reference/outages.md states that limit.
            let shortest = outage == .stall ? lease / 2 : .milliseconds(100)
            let time = simulation.time(shortest...lease * 2)
            for number in 0...Self.waiters {
                simulation.after(.milliseconds(700) * number) {
                    let hold = number == 0 ? start + time / 2 : .zero
                    simulation.storeProcesses[number].want("a", waitLimit: nil, for: hold)
                }
            }
            var users: [SimulatedUser] = []
            simulation.after(start) {
                users = simulation.users
                begin(outage, lasting: time, in: simulation)
            }
            simulation.run()
            let order = users.compactMap { user in user.token.map { ($0, user.number) } }.sorted(by: <).map(\.1)
            #expect(simulation.violation == nil, "seed \(seed)")
            #expect(order == Array(0...Self.waiters), "seed \(seed), \(time): \(simulation.conditions.description)")
        }
    }
}
