import DistributedLocks
import DistributedLocksTesting
import HistoryChecking
import NIOCore
import Testing

@testable import NetworkTestSupport
@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// A simulation in which only the delays of messages are drawn: a test says which users want locks, what happens to
/// processes and servers, and what is counted. Users are known by their numbers, in the order in which they begin.
final class Scenario {
    /// What a test counts.
    final class Meter {
        fileprivate(set) var value = 0
    }

    let simulation: RedisSimulation

    /// Makes a scenario that has not begun. Services ask for leases of four seconds.
    ///
    /// - Parameters:
    ///   - processes: How many processes there are.
    ///   - duration: When users end what they do.
    ///   - latency: How long a message is under way at most.
    ///   - replicas: How many replicas there are, which have to confirm.
    ///   - topology: How the servers belong together.
    ///   - troubles: What the test lets go wrong, so that the checks allow for it.
    ///   - changes: What is written in the scripts in the place of other texts: a deliberate mistake.
    ///   - configure: Changes how the stores are configured.
    init(
        processes: Int,
        lasting duration: Duration,
        latency: Duration = .milliseconds(1),
        replicas: Int = 0,
        topology: FakeOptions.Topology = .group,
        troubles: [RedisTrouble] = [.requests],
        changes: [(String, String)] = [],
        configure: (inout RedisConfiguration) -> Void = { _ in }
    ) {
        var conditions = RedisConditions(.uncontended, replicas: replicas)
        if topology != .group { conditions.become(topology) }
        conditions.servers.replacements = RedisFlaw.edited(changes)
        conditions.processes = processes
        conditions.storm = duration
        conditions.latency = latency
        conditions.troubles = Set(troubles.map(\.rawValue))
        configure(&conditions.configuration)
        var plan = SimulationPlan(conditions)
        // One of the seeds whose users ask for locks only.
        (plan.plannedRun.seed, plan.plannedRun.requests, plan.plannedRun.faults) = (0, 0, 0)
        simulation = RedisSimulation(plan, isTraced: true)
    }

    var redis: FakeRedis { simulation.redis }

    /// Runs the simulation, in which no promise may break.
    func run(_ place: SourceLocation = #_sourceLocation) {
        simulation.run()
        let trace = (simulation.trace ?? []).joined(separator: "\n")
        #expect(simulation.violation == nil, "\(trace)", sourceLocation: place)
    }

    // MARK: What happens

    /// Has something happen at a time of the servers.
    func at(_ time: Duration, _ action: @escaping () -> Void) { simulation.after(time, action) }

    /// A user of a process wants a lock, and waits for it without a limit unless there is one.
    func want(
        _ name: String = "a",
        _ mode: LockMode = .exclusive,
        by process: Int,
        at time: Duration,
        for wanted: Duration = .milliseconds(10),
        ttl: Duration? = nil,
        waitLimit: Duration? = nil
    ) {
        act(process, at: time) { $0.want(name, mode, waitLimit: waitLimit, for: wanted, ttl: ttl) }
    }

    /// A process does something.
    func act(_ number: Int, at time: Duration, _ action: @escaping (StoreProcess) -> Void) {
        at(time) { [self] in
            let process = simulation.storeProcesses[number]
            process.schedule(.zero) { action(process) }
        }
    }

    /// A user no longer wants its lock.
    func cancel(_ user: Int, at time: Duration) {
        at(time) { [self] in simulation.users[user].cancel() }
    }

    /// A process is killed, and the servers notice the ends of its connections at once.
    func kill(_ number: Int, at time: Duration) {
        at(time) { [self] in
            let process = simulation.storeProcesses[number]
            for connection in connections(of: process) { redis.instances[connection.server].close(connection) }
            process.note("is killed")
            process.die()
            simulation.checker.died(process)
        }
    }

    /// A process ends with its machine: the servers do not learn of the ends of its connections until it is calm.
    func killUnnoticed(_ number: Int, at time: Duration) {
        at(time) { [self] in
            let process = simulation.storeProcesses[number]
            process.pause(for: simulation.conditions.storm - time)
            simulation.checker.died(process)
            simulation.after(simulation.conditions.storm - time - .milliseconds(1)) { process.die() }
        }
    }

    /// Another client sends a command to the primary, and stays connected.
    func send(_ words: [String], at time: Duration) {
        at(time) { [self] in
            guard let server = redis.leader(of: 0), let connection = redis.connect(to: server.index) else { return }
            redis.receive(ByteBuffer(bytes: RESPStream.encode(words)), on: connection, at: simulation.instant)
        }
    }

    // MARK: What is seen

    /// Counts what is added to a number between two times.
    func count(from start: Duration, to end: Duration, _ number: @escaping () -> Int) -> Meter {
        let meter = Meter()
        at(start) { meter.value -= number() }
        at(end) { meter.value += number() }
        return meter
    }

    /// Counts for how many milliseconds a lock is free while a user waits for it.
    func countFreeTime(of name: String) -> Meter {
        let meter = Meter()
        look(at: name, meter)
        return meter
    }

    private func look(at name: String, _ meter: Meter) {
        simulation.after(.milliseconds(10)) { [self] in
            guard !simulation.isCalm else { return }
            let isAwaited = simulation.users.contains { $0.stage == .acquiring && !$0.process.isDead }
            if isAwaited, let server = redis.leader(of: 0) {
                server.setClock()
                if server.keyspace.peek(.init(word: name)) == nil { meter.value += 10 }
            }
            look(at: name, meter)
        }
    }

    /// How many commands servers have read on the open connections of a process.
    func commands(of number: Int) -> Int {
        connections(of: simulation.storeProcesses[number]).reduce(0) { $0 + $1.commands }
    }

    private func connections(of process: StoreProcess) -> [FakeConnection] {
        process.links.compactMap { link in link.connection.flatMap { redis.instances[link.server].connections[$0] } }
    }

    /// The status of a lock that a process reads; `nil` until then.
    func status(of name: String, by number: Int, at time: Duration) -> Shared<LockStatus?> {
        let found = Shared<LockStatus?>(nil)
        act(number, at: time) { process in
            Task(executorPreference: process.threads) { [service = process.service] in
                let status = try? await service.status(of: name)
                found.withLock { $0 = status }
            }
        }
        return found
    }

    /// When users were granted their locks, in the order of the grants.
    var grants: [(user: Int, time: Duration)] {
        simulation.checker.events.compactMap { event in
            if case .granted(let user, _) = event.kind { (user, event.time) } else { nil }
        }
    }

    /// The fencing tokens of the grants, in their order.
    var tokens: [UInt64] {
        simulation.checker.events.compactMap { event in
            if case .granted(_, let token?) = event.kind { token.rawValue } else { nil }
        }
    }

    /// When a user was granted its lock; `nil` if that did not happen.
    func grant(of user: Int) -> Duration? { grants.first { $0.user == user }?.time }

    /// When the request of a user ended without a lock; `nil` if that did not happen.
    func denial(of user: Int) -> Duration? {
        simulation.checker.events.first { if case .denied(user, _) = $0.kind { true } else { false } }?.time
    }

    /// Why users were not granted their locks, by their numbers.
    var denials: [Int: String] {
        simulation.checker.events.reduce(into: [:]) { denials, event in
            if case .denied(let user, let reason) = event.kind { denials[user] = reason }
        }
    }

    /// Why users lost their locks, by their numbers.
    var losses: [Int: String] {
        simulation.checker.events.reduce(into: [:]) { losses, event in
            if case .lost(let user, let reason) = event.kind { losses[user] = reason }
        }
    }
}
