import DistributedLocks
import Logging
import ServiceLifecycle
import Synchronization

// The programs in Examples at 30a6b18, except for the parts that need Hummingbird. Do not change them.

protocol Database: Sendable {
    func execute(_ statement: String, _ values: [String]) async throws -> Int
}

struct WriteRefused: Error {}

func changeOrder(_ id: String, to body: String, in database: some Database, _ locks: LockService) async throws {
    let statement = """
        INSERT INTO orders (id, body, fence) VALUES (?1, ?2, ?3)
        ON CONFLICT (id) DO UPDATE SET body = excluded.body, fence = excluded.fence
         WHERE orders.fence IS NULL OR orders.fence <= excluded.fence
        """
    try await locks.lock("orders/\(id)").withLock { lease in
        let changed = try await database.execute(statement, [id, body, "\(lease.fencingToken)"])
        guard changed == 1 else { throw WriteRefused() }
    }
}

func migrateOnce(
    _ locks: LockService,
    isUpToDate: @escaping @Sendable () async throws -> Bool,
    migrate: @escaping @Sendable (FencingToken) async throws -> Void
) async throws {
    // The usual case needs no lock.
    if try await isUpToDate() { return }
    try await locks.lock("database/migration").withLock(timeout: .seconds(600)) { lease in
        // Another server may have done it while this one waited.
        guard try await !isUpToDate() else { return }
        try await migrate(lease.fencingToken)
    }
}

func sendNightlyReport(
    _ locks: LockService,
    send: @escaping @Sendable () async throws -> Void
) async throws -> String {
    // A report that is sent twice would annoy its readers. Work that must not be left out says `guarantee: .atLeastOnce`.
    let result = try await locks.lock("report/nightly").once(per: .seconds(86_400)) { _ in try await send() }
    return switch result {
    case .ran: "sent"
    case .alreadyDone(let run): run.isUnderWay ? "being sent, by \(run)" : "sent already, by \(run)"
    case .busy(let contention): "being sent, by \(contention.holders)"
    }
}

func askPartner<Answer: Sendable>(
    _ locks: LockService,
    request: @escaping @Sendable () async throws -> Answer
) async throws -> Answer {
    try await locks.semaphore("partner-api", permits: 4).withPermit(timeout: .seconds(30)) { _ in try await request() }
}

struct Order: Sendable {
    let work: String
    let term: FencingToken
}

func runScheduler(
    _ locks: LockService,
    address: String,
    nextWork: @escaping @Sendable () async throws -> String,
    send: @escaping @Sendable (Order) async throws -> Void
) async throws {
    try await locks.election("scheduler", value: address).lead { leadership in
        // The task is cancelled if the leadership is lost, before another machine can lead.
        while !Task.isCancelled {
            let work = try await nextWork()
            try leadership.checkLeading()
            try await send(Order(work: work, term: leadership.term))
        }
    }
}

final class Worker: Sendable {
    private let latestTerm = Mutex(FencingToken(rawValue: 0))

    init() {}

    func accepts(_ order: Order) -> Bool {
        latestTerm.withLock { latest in
            guard order.term >= latest else { return false }
            latest = order.term
            return true
        }
    }
}

final class SmallestStore: LockStore {
    private struct State {
        var holders: [LockName: LockStatus.Participant] = [:]
        var lastToken: UInt64 = 0
        var isClosed = false
    }

    let label = "smallest:"
    let clock = LeaseClock.continuous
    let capabilities = StoreCapabilities(
        modes: [.exclusive],
        ordering: .unordered,
        lifetime: .process,
        listsNames: false,
        forcesRelease: false,
        signalsLoss: false
    )
    private let state = Mutex(State())

    init() {}

    func acquire(_ request: LockRequest) async throws -> Acquisition {
        while true {
            if let token = try take(request) {
                return .granted(Grant(claim: request.claim, token: token, validity: .unlimited))
            }
            let now = clock.now
            var next = now.advanced(by: .milliseconds(10))
            switch request.waitLimit {
            case .unlimited: break
            case .until(let end) where now < end: next = min(next, end)
            case .until, .none: return .unavailable(Contention(holders: holders(of: request.claim.name).map(\.holder)))
            }
            try await clock.sleep(until: next)  // throws at once when the task is cancelled
        }
    }

    private func take(_ request: LockRequest) throws -> FencingToken? {
        try state.withLock { state in
            if state.isClosed { throw LockError.closed(store: label) }
            let (name, owner) = (request.claim.name, request.claim.owner)
            if let present = state.holders[name] { return present.owner == owner ? present.token : nil }
            state.lastToken += 1
            let token = FencingToken(rawValue: state.lastToken)
            state.holders[name] = .init(holder: request.holder, mode: .exclusive, owner: owner, token: token)
            return token
        }
    }

    func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        state.withLock { state in
            guard state.holders[claim.name]?.owner == claim.owner else { return .notFound }
            state.holders[claim.name] = nil
            return .removed
        }
    }

    func status(of name: LockName) async throws -> LockStatus {
        LockStatus(name: name, holders: holders(of: name))
    }

    func close() async {
        state.withLock { $0 = State(lastToken: $0.lastToken, isClosed: true) }
    }

    private func holders(of name: LockName) -> [LockStatus.Participant] {
        state.withLock { $0.holders[name].map { [$0] } ?? [] }
    }
}

struct ScheduledJob: Service {
    let name: String
    let period: Duration
    let locks: LockService
    let logger: Logger
    let work: @Sendable (FencingToken) async throws -> Void

    func run() async throws {
        let lock = try locks.lock("jobs/\(name)")
        while !Task.isShuttingDownGracefully, !Task.isCancelled {
            do {
                // Work that fails is not repeated in its period, unless this says `guarantee: .atLeastOnce`.
                try await lock.once(per: period) { lease in try await work(lease.fencingToken) }
            } catch {
                logger.warning("the job \(name) has failed: \(error)")
            }
            // A shutdown ends the pause, but not the work.
            try? await cancelWhenGracefulShutdown { try await locks.clock.sleep(for: period / 10) }
        }
    }
}
