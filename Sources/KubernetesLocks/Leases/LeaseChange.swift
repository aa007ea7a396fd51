import DistributedLocks
import NetworkSupport
import Synchronization

/// A ``LeaseChange`` as its writer sees it.
protocol PendingChange: AnyObject, Sendable {
    var purpose: ChangePurpose { get }
    /// Whether its caller no longer waits.
    var isDone: Bool { get }
    func apply(to annotation: inout Annotation, _ write: LockRecord.Write)
    /// The last attempt has failed, and is retried.
    func retry(after error: any Error, mayBeWritten: Bool)
    func finish(_ sent: Result<LeaseClock.Instant, any Error>)
}

enum ChangePurpose {
    /// Backs off after a conflict.
    case waiting
    /// The same for a caller that does not wait, and so cannot pause for a holder.
    case trying
    /// Goes before the others, each of which may need a write of its own.
    case holding
    /// Writes even if nothing changes, so that a late copy of the claim's request gets a conflict.
    case release
}

/// One caller's change of a Lease. It is applied again for each attempt.
final class LeaseChange<Value: Sendable>: PendingChange {
    /// `earlier` is the result of the first attempt that may have been written without a reply.
    typealias Body = @Sendable (inout Annotation, LockRecord.Write, _ earlier: Value?) throws -> Value

    private struct State {
        var result: Result<Value, any Error> = .failure(RequestFailure.overdue)
        var earlier: Value?
        var lastError: (any Error)?
    }

    let purpose: ChangePurpose
    private let body: Body
    private let state = Mutex(State())
    private let outcome = Latch<Result<LeaseClock.Instant, any Error>>()

    init(_ purpose: ChangePurpose, _ body: @escaping Body) { (self.purpose, self.body) = (purpose, body) }

    var isDone: Bool { outcome.current != nil }
    var mayBeWritten: Bool { state.withLock { $0.earlier != nil } }

    func apply(to annotation: inout Annotation, _ write: LockRecord.Write) {
        var changed = annotation
        let result = Result { try body(&changed, write, state.withLock { $0.earlier }) }
        if case .success = result { annotation = changed }
        state.withLock { $0.result = result }
    }

    func retry(after error: any Error, mayBeWritten: Bool) {
        state.withLock { state in
            if (error as? LockError)?.isOutage == true { state.lastError = error }
            if mayBeWritten, state.earlier == nil, case .success(let value) = state.result { state.earlier = value }
        }
    }

    func finish(_ sent: Result<LeaseClock.Instant, any Error>) { outcome.open(sent) }

    /// The result, and the time before its write was sent. After an error, a write may still be in flight.
    func value(until deadline: LeaseClock.Instant, _ timers: Timers) async throws -> (
        value: Value, sent: LeaseClock.Instant
    ) {
        let ticket = timers.schedule(at: deadline) {
            self.finish(.failure(self.state.withLock { $0.lastError } ?? RequestFailure.overdue))
        }
        defer {
            timers.cancel(ticket)
            finish(.failure(CancellationError()))
        }
        let sent = try await outcome.value().get()
        return (try state.withLock { $0.result }.get(), sent)
    }
}
