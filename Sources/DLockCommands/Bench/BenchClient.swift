import DistributedLocks
import Synchronization

/// One task of `dlock bench`: repeats the operation of a scenario until `end`, and counts the results.
///
/// A task that does not compete measures its own latencies. Tasks that compete for a lock report each step to a shared
/// referee, which times the hand-overs and checks exclusion and queue order.
struct BenchClient: Sendable {
    /// The counts and latencies of one task, or the sum of several tasks.
    struct Tally: Sendable {
        var operations = 0
        /// Releases that were not confirmed, and fencing tokens that did not increase.
        var violations = 0
        /// How many of the tasks in this sum have completed at least one operation.
        var active = 0
        var latencies = LatencyHistogram()

        mutating func add(_ task: Tally) {
            operations += task.operations
            violations += task.violations
            active += task.operations > 0 ? 1 : 0
            latencies.add(task.latencies)
        }
    }

    /// Identifies this task to the referee.
    let number: Int
    let service: LockService
    let name: String
    /// The size of the pool.
    let resources: Int
    let referee: BenchReferee
    let end: LeaseClock.Instant

    func play(_ scenario: BenchScenario, among clients: Int) async throws -> Tally {
        switch scenario {
        case .handoff: try await contend()
        case .pool: try await sharePool()
        case .leaders: try await campaign()
        case .pair: try await cyclePair()
        case .cycle, .parallel, .scoped, .yielding, .fresh, .readers, .permits:
            try await cycle(scenario, among: clients)
        }
    }

    /// Acquires and releases without contention. `fresh` takes a new name each time; `scoped` and `yielding` use
    /// `withLock`, the latter with a body that suspends once.
    private func cycle(_ scenario: BenchScenario, among clients: Int) async throws -> Tally {
        var lock = try scenario.lock(name, of: service, clients: clients)
        let clock = service.clock
        var tally = Tally()
        var lastToken: FencingToken?
        var now = clock.now
        while now < end {
            let start = now
            if scenario == .fresh { (lock, lastToken) = (try service.lock("\(name)/\(tally.operations)"), nil) }
            let token: FencingToken
            if scenario == .scoped {
                token = try await lock.withLock { $0.fencingToken }
            } else if scenario == .yielding {
                token = try await lock.withLock { lease in
                    await Task.yield()
                    return lease.fencingToken
                }
            } else {
                let lease = try await lock.acquire()
                token = lease.fencingToken
                if await lease.release() != .released { tally.violations += 1 }
            }
            if let lastToken, token <= lastToken { tally.violations += 1 }
            lastToken = token
            now = clock.now
            tally.latencies.record(start.duration(to: now))
            tally.operations += 1
            // An uncontended cycle may never suspend. Without this yield, only as many tasks would run as there are
            // threads.
            if scenario.isParallel {
                await Task.yield()
                now = clock.now
            }
        }
        return tally
    }

    private func cyclePair() async throws -> Tally {
        let locks = try service.lock(all: [name, "\(name)-2"])
        var tally = Tally()
        var now = service.clock.now
        while now < end {
            let start = now
            let leases = try await locks.acquire()
            tally.violations += await leases.release().count { $0 != .released }
            now = service.clock.now
            tally.latencies.record(start.duration(to: now))
            tally.operations += 1
        }
        return tally
    }

    /// Leads and resigns again and again.
    private func campaign() async throws -> Tally {
        let terms = Atomic(0)
        let clock = service.clock
        referee.asks(number)
        try await service.election(name).lead { leadership in
            referee.begins(number, token: leadership.term)
            terms.add(1, ordering: .relaxed)
            referee.ends(number)
            // The campaign ends with a body that has not resigned.
            guard clock.now < end else { return }
            await leadership.resign()
            referee.asks(number)
        }
        return Tally(operations: terms.load(ordering: .relaxed))
    }

    private func sharePool() async throws -> Tally {
        let list = (0..<resources).map(String.init)
        let pool = try PoolLocks(service, LockName(name), resources: list, options: LockOptions())
        var tally = Tally()
        while service.clock.now < end {
            referee.asks(number)
            let held = try await pool.acquire(.unlimited, onQueued: { _ in referee.isQueued(number) })
            referee.begins(number, token: held.leases[0].fencingToken)
            tally.operations += 1
            referee.ends(number)
            tally.violations += await held.release().count { $0 != .released }
        }
        return tally
    }

    private func contend() async throws -> Tally {
        let lock = try service.lock(name)
        var tally = Tally()
        while service.clock.now < end {
            referee.asks(number)
            let lease = try await lock.acquire(onQueued: { _ in referee.isQueued(number) })
            referee.begins(number, token: lease.fencingToken)
            tally.operations += 1
            referee.ends(number)
            if await lease.release() != .released { tally.violations += 1 }
        }
        return tally
    }
}
