/// A broken promise that a ``HistoryChecker`` has found.
public struct LockViolation: Hashable, Sendable, CustomStringConvertible {
    /// A promise of a store.
    public enum Promise: String, Hashable, Sendable, CaseIterable {
        /// Holders that exclude each other, or more holders than permits, at the same time.
        case exclusion
        /// A fencing token that is not larger than that of an earlier holder, or that was given out twice.
        case tokens
        /// A claim was served before one that had been queued earlier.
        case order
        /// A holder relied on its lock when the server had already forgotten it.
        case loss
        /// A request was answered twice, or by an answer that does not fit, or not at all.
        case answers
        /// A request took too long, or its name had no holder for too long, after faults had ended.
        case liveness
        /// A remnant that should be gone.
        case remains
    }

    /// The broken promise.
    public var promise: Promise
    /// The details, as a sentence.
    public var text: String
    /// The requests concerned; for ``Promise/order`` first the one that was granted, then the one that waits.
    public var requests: [LockEvent.RequestID]
    /// The time at which it was seen, since the history began.
    public var time: Duration

    /// Makes a violation.
    public init(_ promise: Promise, _ text: String, of requests: [LockEvent.RequestID] = [], at time: Duration) {
        self.promise = promise
        self.text = text
        self.requests = requests
        self.time = time
    }

    /// The violation in one line.
    public var description: String { "\(promise.rawValue): \(text)" }
}
