package import DistributedLocks
import Logging
import Synchronization

/// The client side of a leased queue: all claims of one store object, each as one ``ClaimRecord`` in one table.
///
/// The server keeps the queue, hands a lock over, and sends the new holder a message. A message is only a hint:
/// heartbeats find what a lost one would have said. A ``QueueStore`` supplies the requests.
package final class QueueClient: Sendable {
    struct State {
        var records = ClaimRecords()
        /// The heartbeats of the locks that have waiters.
        var queues: [LockName: Queue] = [:]
        var lastQueue: UInt64 = 0
        var isClosed = false
        /// The earliest time of the next warning about a server that refuses claims for the moment.
        var nextWarning: LeaseClock.Instant?
    }

    /// A wait or a hold that has been ended under the lock, and has to be announced outside of it.
    enum Departure {
        case waiter(WaitSlot<ServerGrant>)
        case holder(ClaimRecord)

        func announce(_ outcome: @autoclosure () -> WaitOutcome<ServerGrant>, to store: any QueueStore) {
            switch self {
            case .waiter(let slot): slot.open(outcome())
            case .holder(let record): store.holdEnded(record)
            }
        }
    }

    let label: String
    let requestTimeout: Duration
    let clock: LeaseClock
    let random: RandomSource
    let logger: Logger
    let timers: Timers
    let tasks: BackgroundTasks
    let state = Mutex(State())

    /// Makes a client without claims.
    package init(_ configuration: some ServerConfiguration, on platform: ClientPlatform, timers: Timers) {
        label = configuration.label
        requestTimeout = configuration.requestTimeout
        clock = platform.clock
        random = platform.random
        logger = platform.logger
        tasks = platform.tasks
        self.timers = timers
    }

    /// Whether it takes no more claims.
    package var isClosed: Bool { state.withLock { $0.isClosed } }

    /// Changes the state, unless the client is closed.
    @inline(__always)
    func whileOpen<Value: Sendable>(_ body: (inout State) -> Value) throws(LockError) -> Value {
        try state.withLock { state throws(LockError) in
            guard !state.isClosed else { throw .closed(store: label) }
            return body(&state)
        }
    }

    /// The record of a claim that this client has not requested.
    func makeRecord(of claim: LockClaim, ttl: Duration) -> ClaimRecord {
        let request = LockRequest(claim: claim, holder: Holder(), ttl: ttl, waitLimit: .none)
        let effort = AcquireEffort(.none, now: clock.now, requestTimeout: requestTimeout)
        let record = ClaimRecord(request, nonce: 0, effort: effort)
        record.markStored()
        return record
    }

    /// Moves a record to a phase.
    ///
    /// - Returns: The wait or hold that this ends: that of the record, or of an earlier request of its owner.
    func enter(_ record: ClaimRecord, as phase: ClaimRecord.Phase, _ state: inout State) -> Departure? {
        defer { state.records.move(record, to: phase) }
        guard let present = state.records[record.owner] else { return nil }
        switch present.phase {
        case .waiting: return remove(record.owner, &state).map { .waiter($0) }
        case .held: return .holder(present)
        case .asking, .failed, .releasing, .ended: return nil
        }
    }
}
