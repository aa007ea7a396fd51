import DistributedLocks

/// One waiter.
struct Waiter {
    /// The claim as the scripts get it.
    let claimant: Claimant
    /// The time just before the last confirmed request was sent. The grant was made later than that.
    var confirmed: LeaseClock.Instant
    /// The holders and the queue at the server's last answer.
    var contention: Contention

    var claim: LockClaim { claimant.claim }
}

/// A grant of the server.
struct ServerGrant: Sendable {
    let token: FencingToken
    /// When the request that started the lease was sent.
    let confirmed: LeaseClock.Instant
    /// Whether no other claim wanted the lock.
    var isUncontended = false
}
