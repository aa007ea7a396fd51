package import DistributedLocks
import Logging
import Synchronization

/// The client side of locks whose server keeps a queue of waiters and a lease for each holder. The stores for Redis,
/// PostgreSQL and Kubernetes each have one, and supply the actual requests as a ``QueueStore``.
///
/// The server hands a released lock to the next waiter, and sends that waiter a message. Messages can be lost, so
/// waiters also send heartbeats, whose replies carry the same information.
///
/// Each claim has a ``ClaimRecord`` in one table from before its first request, so closing can release all that the
/// server may have. One mutex guards the table; waiters are woken, and the store is told of holders, only after
/// unlocking. Each step of a claim has its own extension file.
package final class QueueClient: Sendable {
    struct State {
        var records = ClaimRecords()
        /// This client's waiters and their heartbeat timer, for each lock that has any.
        var queues: [LockName: Queue] = [:]
        /// The generation of the newest queue; see ``QueueClient/Queue/generation``.
        var lastGeneration: UInt64 = 0
        var isClosed = false
        /// The earliest time of the next warning about a server that temporarily refuses claims.
        var nextWarning: LeaseClock.Instant?
    }

    /// A wait or a hold that was ended under the mutex, and has to be announced after unlocking.
    enum Departure {
        case waiter(WaitSlot<ServerGrant>)
        case holder(ClaimRecord)

        /// Wakes the waiter with `outcome`, or tells the store to stop watching the holder.
        func announce(_ outcome: @autoclosure () -> WaitOutcome<ServerGrant>, to store: any QueueStore) {
            switch self {
            case .waiter(let slot): slot.open(outcome())
            case .holder(let record): store.holdEnded(record)
            }
        }
    }

    let label: String
    let requestTimeout: Duration
    let capabilities: StoreCapabilities
    let clock: LeaseClock
    let random: RandomSource
    let logger: Logger
    let timers: Timers
    let tasks: BackgroundTasks
    package let lookups: NameLookups
    let state = Mutex(State())

    /// Makes a client without claims.
    package init(
        _ configuration: some ServerConfiguration,
        on platform: ClientPlatform,
        timers: Timers,
        capabilities: StoreCapabilities = .leasedQueue
    ) {
        self.capabilities = capabilities
        label = configuration.label
        requestTimeout = configuration.requestTimeout
        clock = platform.clock
        random = platform.random
        logger = platform.logger
        tasks = platform.tasks
        lookups = platform.lookups
        self.timers = timers
    }

    /// Whether closing has begun, so that the client accepts no more claims.
    package var isClosed: Bool { state.withLock { $0.isClosed } }

    /// Runs `body` under the mutex, or throws `LockError.closed` if the client is closed.
    @inline(__always)
    func whileOpen<Value: Sendable>(_ body: (inout State) -> Value) throws(LockError) -> Value {
        try state.withLock { state throws(LockError) in
            guard !state.isClosed else { throw .closed(store: label) }
            return body(&state)
        }
    }

    /// Makes a record for a claim that this client has not acquired, in order to attach or release it.
    func makeRecord(of claim: LockClaim, ttl: Duration) -> ClaimRecord {
        let request = LockRequest(claim: claim, holder: Holder(), ttl: ttl, waitLimit: .none)
        let effort = AcquireEffort(.none, now: clock.now, requestTimeout: requestTimeout)
        let record = ClaimRecord(request, nonce: 0, effort: effort)
        record.markStored()
        return record
    }

    /// Moves a record to a phase, and ends the wait or hold that its owner had until then.
    ///
    /// - Returns: That wait or hold, for the caller to announce. It is the record's own, or that of an earlier request
    ///   with the same owner.
    func transition(_ record: ClaimRecord, to phase: ClaimRecord.Phase, _ state: inout State) -> Departure? {
        defer { state.records.move(record, to: phase) }
        guard let current = state.records[record.owner] else { return nil }
        switch current.phase {
        case .waiting: return dequeue(record.owner, &state).map { .waiter($0) }
        case .held: return .holder(current)
        case .asking, .failed, .releasing, .ended: return nil
        }
    }
}
