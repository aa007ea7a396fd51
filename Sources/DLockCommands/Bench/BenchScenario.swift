import ArgumentParser
import DistributedLocks

/// The scenarios of `dlock bench`.
enum BenchScenario: String, CaseIterable, ExpressibleByArgument, Sendable {
    /// One task acquires and releases one name, without contention.
    case cycle
    /// Many tasks of one client, each with a name of its own.
    case parallel
    /// Independent clients contend for one name: from the start of a release to the start of the next body.
    case handoff
    /// Many tasks of one client, all readers of one name.
    case readers
    /// Many tasks of one client, each with one of as many permits of one name.
    case permits
    /// One task acquires and releases two names together, without contention.
    case pair
    /// Independent clients campaign for one leadership: from the start of a resignation to the start of the next
    /// leader's body.
    case leaders
    /// As ``parallel``, with `withLock`.
    case scoped
    /// As ``scoped``, with a body that suspends once, as real ones do.
    case yielding
    /// As ``parallel``, with a new name for each lock.
    case fresh
    /// As ``handoff``, for the last resource of a pool whose other resources stay held.
    case pool

    /// The scenarios that every store knows.
    static let standard: [BenchScenario] = [.cycle, .parallel, .handoff]

    /// Whether the tasks have one name together.
    var sharesName: Bool { ![.parallel, .scoped, .yielding, .fresh].contains(self) }

    /// Whether independent clients wait for each other.
    var isContended: Bool { self == .handoff || self == .leaders || self == .pool }

    /// Whether there are many tasks that do not wait for each other.
    var isParallel: Bool {
        switch self {
        case .cycle, .pair, .handoff, .leaders, .pool: false
        case .parallel, .scoped, .yielding, .fresh, .readers, .permits: true
        }
    }

    /// The lock of one client.
    func lock(_ name: String, of service: LockService, clients: Int) throws -> DistributedLock {
        switch self {
        case .cycle, .pair, .parallel, .scoped, .yielding, .fresh, .handoff, .leaders, .pool: try service.lock(name)
        case .readers: try service.readWriteLock(name).read
        case .permits: try service.semaphore(name, permits: clients).permit
        }
    }

    /// The number of clients (or tasks) by default.
    var standardClients: Int {
        switch self {
        case .cycle, .pair: 1
        case .parallel, .scoped, .yielding, .fresh, .readers, .permits: 64
        case .handoff, .leaders, .pool: 10
        }
    }

    /// How many clients (or tasks) the scenario can have.
    var possibleClients: ClosedRange<Int> {
        switch self {
        case .cycle, .pair: 1...1
        case .parallel, .scoped, .yielding, .fresh, .readers, .permits: 1...10_000
        case .handoff, .leaders, .pool: 2...10_000
        }
    }

    /// The possible number of clients that is nearest to another one.
    func nearest(to clients: Int) -> Int {
        min(max(clients, possibleClients.lowerBound), possibleClients.upperBound)
    }

    /// The operation whose latency is measured.
    var measured: String {
        switch self {
        case .cycle, .pair, .parallel, .fresh, .readers, .permits: "acquire + release"
        case .scoped, .yielding: "withLock"
        case .handoff, .pool: "start of a release to the start of the next body"
        case .leaders: "start of a resignation to the start of the next leader's body"
        }
    }
}
