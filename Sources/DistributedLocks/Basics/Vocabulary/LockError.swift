/// The errors of a lock, apart from cancellation (`CancellationError`) and the errors of a body.
@nonexhaustive
public enum LockError: Error, Hashable, Sendable {
    /// Another client holds the lock, and the request does not wait, or gives up in a ``Contention/deadlock``.
    case busy(LockName, Contention)
    /// Another client still held the lock after the request had waited for `after`.
    ///
    /// If a client makes thousands of requests at once, and the server keeps answering, a wait can also expire while
    /// its request is still in the client's queue. The error then names no holder, and the lock may be free.
    case timedOut(LockName, after: Duration, Contention)
    /// The lease was lost while it was held.
    case lost(LockName, LossReason)
    /// The caller relies on a lease that it has released, or another task has released the lease of a body.
    case released(LockName)
    /// The store does not answer. Whether the request took effect is not known; its claim is removed in the background.
    case unreachable(store: String, reason: String)
    /// The store does not support the request. Nothing was sent.
    case unsupported(store: String, feature: String)
    /// The store refuses: permissions, credentials, ownership.
    case denied(store: String, reason: String)
    /// The store answers, but cannot do its work: disk full, damaged data, out of memory.
    case storeFailed(store: String, reason: String)
    /// A name, duration or other argument is not valid; or a body would wait forever for its own lock.
    case invalid(String)
    /// The store, or the lock service, has been closed.
    case closed(store: String)

    /// Whether the error only means that another client holds the lock.
    package var isConflict: Bool {
        switch self {
        case .busy, .timedOut: true
        default: false
        }
    }
}

extension LockError: CustomStringConvertible {
    /// The problem and, if the user can do something, the remedy: one line of bounded length, with control characters
    /// escaped.
    public var description: String { printable(text) }

    private var text: String {
        switch self {
        case .busy(let name, let contention):
            "\"\(name)\" is busy\(contention.clause)"
        case .timedOut(let name, let duration, let contention):
            "timed out after \(duration.shortText) waiting for \"\(name)\"\(contention.clause)"
        case .lost(let name, let reason):
            "lost the lock \"\(name)\": \(reason)"
        case .released(let name):
            "the lock \"\(name)\" has been released already; release it after the last step that needs it"
        case .unreachable(let store, let reason):
            "\(store) cannot be reached: \(reason)"
        case .unsupported(let store, let feature):
            "\(store) does not support \(feature)"
        case .denied(let store, let reason):
            "\(store) denies access: \(reason)"
        case .storeFailed(let store, let reason):
            "\(store) failed: \(reason)"
        case .invalid(let reason):
            reason
        case .closed(let store):
            "\(store) has been closed"
        }
    }
}

extension Contention {
    /// `: held by web-3 (pid 8123) for 12 s, 2 ahead in the queue`, or an empty text if no holder is known.
    fileprivate var clause: String {
        var parts: [String] = []
        if let heldByCaller {
            parts.append(heldByCaller.description)
        } else if !holders.isEmpty {
            let shown = holders.prefix(3).map { $0.text(heldUntil: observedAt) }.joined(separator: ", ")
            let more = holders.count > 3 ? " and \(holders.count - 3) more" : ""
            parts.append("held by \(shown)\(more)")
        }
        if let ahead, ahead > 0 { parts.append("\(ahead) ahead in the queue") }
        if let deadlock { parts.append("a deadlock, since \(deadlock)") }
        return parts.isEmpty ? "" : ": " + parts.joined(separator: ", ") + holdClause
    }

    /// The pid of a hold can be gone while the lock is in use, so that the lock looks stale.
    private var holdClause: String {
        guard heldByCaller == nil, let hold = holders.first(where: { $0.holdMark != nil }) else { return "" }
        let subject = holders.count == 1 ? "that" : excerpt(hold.description)
        return hold.holdMark.map { "; \(subject) is \($0.explanation)" } ?? ""
    }
}

extension Holder {
    /// For example `web-3 (pid 8123, nightly) for 12 s`; without the time if it is not known, or wall clocks disagree.
    fileprivate func text(heldUntil now: UnixTime?) -> String {
        guard let heldSince, let age = now?.age(of: heldSince) else { return excerpt(description) }
        return "\(excerpt(description)) for \(age.ageText)"
    }
}
