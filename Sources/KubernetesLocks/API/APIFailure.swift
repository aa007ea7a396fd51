import DistributedLocks

/// Why one request has failed. ``RetryPolicy`` decides what follows.
struct APIFailure: Error, Sendable {
    enum Kind: Hashable, Sendable {
        /// The server is away, overloaded or starting.
        case outage
        /// The server answers, but the request has not left the client's own queue in time.
        case backlog
        /// There has never been a connection, so the address may be wrong.
        case neverConnected
        /// 401, or a proxy's denial, for a client that has been accepted before. An authenticator may be failing.
        case unauthorized
        /// 403. A server that is starting knows no Role yet.
        case forbidden(wasAccepted: Bool)
        /// 403 of a ResourceQuota, in which a sweep may make room.
        case quotaExceeded
        /// A retry is of no use.
        case final
    }

    var kind: Kind
    /// For users.
    var error: LockError
    /// Whether the server may have carried the request out, or may still do so.
    var mayTakeEffect = false
    /// After a 401: whether other credentials are ready.
    var hasNewCredentials = false
    /// By `Retry-After`.
    var notBefore: LeaseClock.Instant?

    init(_ kind: Kind, _ error: LockError) {
        self.kind = kind
        self.error = error
    }

    /// The error to throw at a caller.
    var thrown: any Error { Task.isCancelled ? CancellationError() : error }
}

extension LockError {
    var isOutage: Bool { if case .unreachable = self { true } else { false } }

    /// A denial as an outage, which callers retry.
    var asOutage: LockError {
        guard case .denied(let store, let reason) = self else { return self }
        return .unreachable(store: store, reason: reason)
    }
}
