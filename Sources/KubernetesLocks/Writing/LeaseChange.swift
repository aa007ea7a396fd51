import DistributedLocks

/// How a change has ended.
struct ChangeEnd: Sendable {
    /// The time just before the change's write was sent, from which a lease counts. The error is a `LockError`, a
    /// `CancellationError` or `RequestFailure.overdue`.
    let sent: Result<LeaseClock.Instant, any Error>
    /// Whether the server may have stored the change in a write without a reply.
    let mayBeWritten: Bool
}

/// A ``LeaseChange`` without the type of its result, so that different changes fit into one batch.
protocol AnyLeaseChange: Sendable {
    mutating func apply(to annotation: inout Annotation, _ write: LockRecord.Write)
    /// Records that the write of the last ``apply(to:_:)`` has no reply, and may have been stored.
    mutating func replyWasLost()
    /// Wakes the caller.
    func deliver(_ end: ChangeEnd)
}

/// One caller's change of a Lease: a closure that edits the annotation, and a latch on which the caller waits.
///
/// The closure runs again for each compare-and-swap attempt, so it must be idempotent. If it throws, the annotation
/// stays as it was.
struct LeaseChange<Value: Sendable>: AnyLeaseChange {
    /// Edits the annotation. `earlier` is the result of the first attempt whose reply was lost, if any. That attempt
    /// may have been stored, so the closure may find its own effect.
    typealias Body = @Sendable (inout Annotation, LockRecord.Write, _ earlier: Value?) throws -> Value

    struct Outcome: Sendable {
        let end: ChangeEnd
        /// The result of the last attempt, even if that was not stored.
        let lastResult: Result<Value, any Error>

        /// The result, and the time just before its write was sent.
        func get() throws -> (value: Value, sent: LeaseClock.Instant) {
            let sent = try end.sent.get()
            return (try lastResult.get(), sent)
        }
    }

    let outcome = Latch<Outcome>()
    private let body: Body
    private var result: Result<Value, any Error> = .failure(CancellationError())
    private var earlier: Value?

    init(_ body: @escaping Body) { self.body = body }

    mutating func apply(to annotation: inout Annotation, _ write: LockRecord.Write) {
        var changed = annotation
        result = Result { try body(&changed, write, earlier) }
        if case .success = result { annotation = changed }
    }

    mutating func replyWasLost() {
        if earlier == nil, case .success(let value) = result { earlier = value }
    }

    func deliver(_ end: ChangeEnd) { outcome.open(Outcome(end: end, lastResult: result)) }
}
