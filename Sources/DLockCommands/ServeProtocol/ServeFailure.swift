import DistributedLocks

/// An error as `dlock serve` reports it to a client in another language. `kind` and `reason` are fixed words of the
/// protocol (docs/internals/serve.md), and several of the library's cases share one. `message` is for people.
struct ServeFailure: Equatable, Sendable {
    let kind: String
    /// Refines `kind`, for example with the cause of a lost lock.
    private(set) var reason: String?
    let message: String
    /// What is wrong with the URL in `DLOCK_STORE`. The text does not name the variable, which a client may have set
    /// itself.
    private(set) var urlProblem: String?

    init(_ error: any Error) {
        if let error = error as? JobFailedError {
            (kind, message) = ("job_failed", error.description)
            return
        }
        let lockError = error as? LockError ?? .invalid("\(error)")
        kind = lockError.protocolWord
        message = lockError.description
        if case .lost(_, let loss) = lockError { reason = loss.protocolWord }
    }

    /// The error that has kept `dlock serve` from starting.
    init(starting error: any Error) {
        self.init(error)
        urlProblem = Self.urlProblem(in: error)
    }

    init(loss: LossReason, message: String) {
        kind = "lost"
        reason = loss.protocolWord
        self.message = message
    }

    /// A run-once job has succeeded, but could not be marked as done in the store. A `loss` of its lock explains that
    /// better than `error` does, since the store knows only that the lock is gone.
    init(notRecorded error: OnceMarkError, after loss: ServeFailure?) {
        kind = "not_recorded"
        if let loss {
            message = "the work is done, but is not recorded, and may be repeated: \(loss.message)"
        } else {
            message = error.description
        }
    }

    /// `name` is that of a request which is refused while other names are still served.
    static func tooManyRequests(limit: Int, for name: LockName? = nil) -> Self {
        let text =
            name.map {
                "\(limit) requests are open, so \"\($0)\" gets no further one; give its waiters a shorter timeout"
            }
            ?? "at most \(limit) requests can be open; release some locks first"
        var failure = Self(LockError.invalid(text))
        failure.reason = "too_many_requests"
        return failure
    }

    /// The text of an error about the URL in `DLOCK_STORE`, without the part that names the variable; otherwise `nil`.
    private static func urlProblem(in error: any Error) -> String? {
        if var disabled = error as? DisabledStoreError, disabled.source == "DLOCK_STORE" {
            disabled.source = nil
            return disabled.description
        }
        guard case LockError.invalid(let text) = error, text.hasSuffix(StoreChoice.variableOrigin) else { return nil }
        return String(text.dropLast(StoreChoice.variableOrigin.count))
    }
}

extension LockError {
    fileprivate var protocolWord: String {
        switch self {
        case .busy: "busy"
        case .timedOut: "timed_out"
        case .lost: "lost"
        case .unreachable: "unreachable"
        case .storeFailed, .closed, .released: "store_failed"
        case .denied: "denied"
        case .unsupported: "unsupported"
        case .invalid: "invalid"
        }
    }
}

extension LossReason {
    var protocolWord: String {
        switch self {
        case .expired, .denied, .storeFailed, .ended: "expired"
        case .heldTooLong: "held_too_long"
        case .revoked: "revoked"
        case .removed: "removed"
        case .sessionEnded, .closed: "session_ended"
        }
    }
}
