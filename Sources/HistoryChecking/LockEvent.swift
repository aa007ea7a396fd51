public import DistributedLocks

/// An event of a request for a lock, or around it: one line of a ``LockHistory``.
public struct LockEvent: Hashable, Sendable {
    /// A request for a lock, by its number in the history.
    public typealias RequestID = Int

    /// For how long a request may wait.
    public enum Wait: Hashable, Sendable {
        /// Not at all.
        case none
        /// Until a timeout.
        case limited
        /// Until it is granted or cancelled.
        case unlimited
    }

    /// The kind of an event.
    public enum Kind: Hashable, Sendable {
        /// A user is about to request a lock.
        case asked(RequestID, process: String, name: String, mode: LockMode, Wait)
        /// The store has reported that the request waits in its queue.
        case queued(RequestID)
        /// The user has the lock, and relies on it from now on. Record it only if the lease was still valid. Clients of
        /// other libraries have no tokens.
        case granted(RequestID, FencingToken?)
        /// The writer is about to become a reader.
        case downgrading(RequestID)
        /// The reader has become the writer, with another token.
        case upgraded(RequestID, FencingToken)
        /// The user is about to end the wait of the request.
        case cancelling(RequestID)
        /// The user has got no lock: it is busy, the wait timed out, the wait was cancelled, or there was an error.
        case denied(RequestID, reason: String)
        /// The user has learnt that the lock is lost, and no longer relies on it.
        case lost(RequestID, reason: String)
        /// The user no longer relies on the lock, and is about to release it.
        case releasing(RequestID)
        /// The release has returned.
        case released(RequestID)
        /// The lock with this token is taken from its holder on purpose, by force or by an operator. Others may be
        /// granted the lock before the holder learns of that.
        case revoked(name: String, FencingToken)
        /// The server's record of the holder with this token is gone: another client can be granted the lock from now
        /// on.
        case expired(name: String, FencingToken)
        /// A process was killed: its users no longer rely on their locks, and get no answers.
        case died(process: String)
        /// The servers may have forgotten the order of their queues: a restart without data, or a failover.
        case orderLost
        /// No fault happens from now on.
        case faultsEnded
        /// A remnant that should be gone: a key, a node, a timer, a watch, a waiter.
        case remains(String)
    }

    /// The time of the event, since the history began.
    public var time: Duration
    /// The kind of the event.
    public var kind: Kind

    /// Makes an event.
    public init(_ kind: Kind, at time: Duration) {
        self.time = time
        self.kind = kind
    }
}

extension LockEvent: CustomStringConvertible {
    /// The event as a line of a timeline: the time in milliseconds, and a sentence.
    public var description: String { "\(time / .microseconds(1) / 1_000) ms  \(kind)" }
}

extension LockEvent.Kind: CustomStringConvertible {
    /// The event as a sentence.
    public var description: String {
        switch self {
        case .asked(let id, let process, let name, let mode, let wait):
            "#\(id): \(process) requests \(name), \(mode), \(wait.words)"
        case .queued(let id): "#\(id) waits in the queue"
        case .granted(let id, let token): "#\(id) is granted, \(token.map { "with token \($0)" } ?? "without a token")"
        case .downgrading(let id): "#\(id) continues as a reader"
        case .upgraded(let id, let token): "#\(id) is the writer now, with token \(token)"
        case .cancelling(let id): "#\(id) is about to be cancelled"
        case .denied(let id, let reason): "#\(id) is denied: \(reason)"
        case .lost(let id, let reason): "#\(id) is lost: \(reason)"
        case .releasing(let id): "#\(id) is about to be released"
        case .released(let id): "#\(id) has been released"
        case .revoked(let name, let token): "token \(token) of \(name) is taken from its holder on purpose"
        case .expired(let name, let token): "token \(token) of \(name) has ended in the server"
        case .died(let process): "\(process) is killed"
        case .orderLost: "the servers may have forgotten the order of their queues"
        case .faultsEnded: "faults have ended"
        case .remains(let what): "\(what) remains"
        }
    }
}

extension LockEvent.Wait {
    fileprivate var words: String {
        switch self {
        case .none: "without waiting"
        case .limited: "with a timeout"
        case .unlimited: "without a timeout"
        }
    }
}
