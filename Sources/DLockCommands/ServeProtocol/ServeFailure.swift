import DistributedLocks

/// An error, in the words of the protocol.
struct ServeFailure: Equatable, Sendable {
    let kind: String
    let reason: LossReason?
    let message: String

    init(_ error: any Error) {
        let error = error as? LockError ?? .invalid("\(error)")
        kind = error.protocolWord
        reason = if case .lost(_, let reason) = error { reason } else { nil }
        message = error.description
    }

    init(loss: LossReason, message: String) {
        kind = "lost"
        reason = loss
        self.message = message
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
