import DistributedLocks

/// How a change has ended.
struct ChangeEnd: Sendable {
    /// The time before its write was sent. The error is a `LockError`, `CancellationError` or `RequestFailure.overdue`.
    let sent: Result<LeaseClock.Instant, any Error>
    /// Whether the server may have a write of it that was not answered.
    let mayBeWritten: Bool
}

/// A ``LeaseChange`` without the type of its result.
protocol AnyLeaseChange: Sendable {
    mutating func apply(to annotation: inout Annotation, _ write: LockRecord.Write)
    /// The write of the last ``apply(to:_:)`` may have been stored.
    mutating func replyWasLost()
    /// Wakes the caller.
    func deliver(_ end: ChangeEnd)
}

/// One caller's change of a Lease. It is applied again for each attempt.
struct LeaseChange<Value: Sendable>: AnyLeaseChange {
    /// `earlier` is the result of the first attempt that may have been written without a reply.
    typealias Body = @Sendable (inout Annotation, LockRecord.Write, _ earlier: Value?) throws -> Value

    struct Outcome: Sendable {
        let end: ChangeEnd
        /// The result of the last attempt, even if that was not stored.
        let lastResult: Result<Value, any Error>

        /// The result, and the time before its write was sent.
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
