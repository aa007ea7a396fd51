import DistributedLocks

/// Why one request to the Kubernetes API server has failed. ``RetryPolicy`` decides from its kind whether to retry.
///
/// Whoever makes a failure must set ``mayTakeEffect`` unless the request was certainly not carried out. Otherwise a
/// claim could stay in the Lease without its client knowing.
struct APIFailure: Error, Sendable {
    enum Kind: Hashable, Sendable {
        /// The server is unreachable, overloaded or starting.
        case outage
        /// The server answers, but the request has not left the client's own queue in time.
        case backlog
        /// There has never been a connection, so the address may be wrong.
        case neverConnected
        /// 401, or a proxy's denial, for a client that has been accepted before. An authenticator may be failing.
        case unauthorized
        /// 403, which may pass: a starting server has not read the Roles yet. `wasAccepted` says whether the server has
        /// served this client before.
        case forbidden(wasAccepted: Bool)
        /// 403 from a ResourceQuota. A sweep of idle Leases may make room.
        case quotaExceeded
        /// A retry is of no use.
        case final
    }

    var kind: Kind
    /// The error for users.
    var error: LockError
    /// Whether the server may have carried the request out, or may still do so.
    var mayTakeEffect = false
    /// Whether reloading the credentials after a 401 has given different ones.
    var hasNewCredentials = false
    /// The earliest time for a retry, from `Retry-After`.
    var notBefore: LeaseClock.Instant?

    init(_ kind: Kind, _ error: LockError) {
        self.kind = kind
        self.error = error
    }

    /// The error to throw to a caller: `CancellationError` if its task is cancelled.
    var thrown: any Error { Task.isCancelled ? CancellationError() : error }
}

extension LockError {
    var isOutage: Bool { if case .unreachable = self { true } else { false } }

    /// Turns a denial into an outage, which callers retry. Other errors stay as they are.
    var asOutage: LockError {
        guard case .denied(let store, let reason) = self else { return self }
        return .unreachable(store: store, reason: reason)
    }
}
