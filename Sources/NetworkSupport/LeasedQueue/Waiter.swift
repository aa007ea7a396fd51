package import DistributedLocks

/// A claim that asks for a lock or waits for it, as the server gets it.
package struct Claimant: Sendable {
    package let claim: LockClaim
    /// The lease that is asked for.
    package let ttl: Duration
    /// When the claim was queued, in microseconds of the server's clock; 0 if it has not been.
    package var queuedAt: Int64 = 0
    /// A number that only the server and this client know, by which a message about a grant is believed.
    package let nonce: UInt64
    /// The process that asks.
    package let requester: Requester

    package var holder: Holder { requester.holder }

    package init(_ request: borrowing LockRequest, nonce: UInt64) {
        claim = request.claim
        ttl = request.ttl
        requester = request.requester
        self.nonce = nonce
    }

    /// The same claim, with a place in the queue.
    package func queued(at place: Int64) -> Claimant {
        var claimant = self
        claimant.queuedAt = place
        return claimant
    }
}

/// A claim that the server has queued.
package struct Waiter: Sendable {
    package let claimant: Claimant
    /// The time just before the last confirmed request was sent. The grant was made later than that.
    package var confirmed: LeaseClock.Instant
    /// The holders and the queue at the server's last answer.
    var contention: Contention

    package var claim: LockClaim { claimant.claim }
}

/// A grant of the server.
package struct ServerGrant: Sendable {
    package let token: FencingToken
    /// When the request that started the lease was sent.
    package let confirmed: LeaseClock.Instant
    /// Whether no other claim wanted the lock.
    package let isUncontended: Bool

    package init(token: FencingToken, confirmed: LeaseClock.Instant, isUncontended: Bool = false) {
        (self.token, self.confirmed, self.isUncontended) = (token, confirmed, isUncontended)
    }
}
