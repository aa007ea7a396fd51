import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import NetworkTestSupport
@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// Simulations in which a Redis lock is released or expires during an outage. Waiters cannot send heartbeats then, and
/// look dead afterwards. The store pauses its grants so that they can return, and must serve them in their order.
///
/// Process 0 holds the lock, and the others queue 700 ms apart. `want` requests a lock, and holds it `for` a time.
/// `users` has one entry for each request. `storm` is the length of the active phase, and `violation` is the first
/// broken guarantee that the checker has found. The name in `troubles` injects no fault: it only turns off the checks
/// that assume a run without faults.
@Suite(.ownThread) struct OutageOrderTests {
    /// A restart with or without the data, a frozen server, or one that answers LOADING.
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
        // Users change their lock modes if `seed % 4 == 2`. A multiple of 4 avoids that.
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
        if outage == .emptyRestart { simulation.checker.serverIsEmptied() }
        redis.stop(server.index)
        simulation.after(outage == .loading ? .zero : time) {
            redis.start(server.index, keepingData: outage != .emptyRestart)
            server.troubles.isLoading = outage == .loading
        }
        simulation.after(time) { server.troubles.isLoading = false }
    }

    @Test func `Waiters that die in an outage delay the next one by one pause in total`() {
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
            // Three waiters have died. The fourth must be served after one pause of 3 s, and not after three.
            var isServed = false
            simulation.after(.milliseconds(9_500)) { isServed = simulation.users[4].token != nil }
            simulation.run()
            #expect(simulation.violation == nil, "seed \(seed)")
            #expect(isServed, "seed \(seed)")
        }
    }

    @Test(.serialized, arguments: Outage.allCases)
    func `Waiters keep their order through a Redis outage`(through outage: Outage) {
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

/// All kinds of locks share one outage of a single server, with the default lease and timeouts.
extension OutageOrderTests {
    private static let kindSeeds: Range<UInt64> = SimulationSeeds.areMany ? 0..<100 : 0..<4
    private static let kindWaiters = 4
    /// The lengths of the outage. The first ends no lease. The second may end that of a pool's first waiter, and the
    /// third does. The last ends all leases.
    private static let lengths: [Duration] = [.milliseconds(100), .seconds(12), .seconds(18), .seconds(40)]

    private func singleServer(seed: UInt64, grace: Duration?) -> RedisSimulation {
        var random = SeededGenerator(seed: seed)
        var conditions = RedisConditions(from: &random, flaw: nil)
        conditions.servers = FakeOptions(servers: 1)
        conditions.configuration = RedisConfiguration(addresses: [.host("s0", port: RedisAddress.defaultPort)])
        conditions.configuration.restartGrace = grace
        conditions.processes = 1 + Self.kindWaiters
        conditions.latency = .milliseconds(2)
        conditions.storm = .seconds(150)
        conditions.troubles = ["one outage"]
        var plan = SimulationPlan(conditions, seed: seed * 4)
        plan.plannedRun.requests = 0
        return RedisSimulation(plan, isTraced: false)
    }

    /// A `KindLine` is the holder and the waiters of one kind of lock. With a restart `grace`, the time for which a
    /// restarted server grants nothing, no waiter may be served before its end.
    private func expectOrderOfAllKinds(through outage: Outage, grace: Duration? = nil, seed: UInt64) {
        let simulation = singleServer(seed: seed, grace: grace)
        let start = simulation.time(.seconds(5) ... .seconds(15))
        let length = Self.lengths[Int(seed) % Self.lengths.count]
        let lines = LockKind.allCases.map { KindLine($0) }
        func act(as number: Int, after time: Duration, _ action: @escaping (StoreProcess) -> Void) {
            simulation.after(time) {
                let process = simulation.storeProcesses[number]
                process.schedule(.zero) { action(process) }
            }
        }

        var holders: [KindLine.Occupant] = []
        act(as: 0, after: .zero) { process in
            holders = lines.map { $0.addHolder(process.service, on: process.threads) }
        }
        for number in 1...Self.kindWaiters {
            act(as: number, after: .milliseconds(700) * number) { process in
                for line in lines { line.addWaiter(process.service, on: process.threads) }
            }
        }
        simulation.after(start) { begin(outage, lasting: length, in: simulation) }
        act(as: 0, after: start + length / 2) { _ in
            for holder in holders { holder.release() }
        }
        var servedEarly: [LockKind]?
        let lastBlocked = grace.map { start + length + $0 - .seconds(1) } ?? start
        simulation.after(lastBlocked) { servedEarly = lines.filter { !$0.served.isEmpty }.map(\.kind) }
        simulation.run()

        #expect(simulation.violation == nil, "seed \(seed)")
        #expect(servedEarly == [], "seed \(seed)")
        for line in lines {
            #expect(line.served == Array(1...Self.kindWaiters), "\(line.kind), seed \(seed), \(length)")
            #expect(line.errors == [], "\(line.kind), seed \(seed), \(length)")
        }
    }

    @Test(.serialized, arguments: Outage.allCases)
    func `Waiters of every kind keep their order through a Redis outage`(through outage: Outage) {
        for seed in Self.kindSeeds { expectOrderOfAllKinds(through: outage, seed: seed) }
    }

    @Test(.serialized, arguments: [Outage.restart, .emptyRestart])
    func `Waiters of every kind keep their order through a restart grace`(after outage: Outage) {
        for seed in Self.kindSeeds { expectOrderOfAllKinds(through: outage, grace: KindLine.defaultLease, seed: seed) }
    }
}
