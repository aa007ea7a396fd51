package import DistributedLocks

// A claim (one request for a lock) in three stages: as it is sent to the server, queued there, and granted. The client
// counts a lease from the time at which it *sent* a request that the server then confirmed. The server starts the lease
// later than that, so the client's deadline never lies after the server's.

/// The fields that an acquire or a heartbeat sends to the server for one claim.
package struct Claimant: Sendable {
    package let claim: LockClaim
    /// The duration of the requested lease.
    package let ttl: Duration
    /// The claim's queue position: when it was queued, in microseconds of the server's clock; 0 if it has not been. A
    /// server that has lost the waiter restores its position from this.
    package var queuedAt: Int64 = 0
    /// A random number that only the server and this client know. Other clients can forge a message about a grant, so
    /// such a message is trusted only if it proves knowledge of the nonce.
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

    /// A copy with the given queue position.
    package func queued(at place: Int64) -> Claimant {
        var claimant = self
        claimant.queuedAt = place
        return claimant
    }
}

/// A claim that the server has queued.
package struct Waiter: Sendable {
    package let claimant: Claimant
    /// The time just before the last request was sent that the server confirmed. A later grant counts its lease from
    /// here.
    package var confirmed: LeaseClock.Instant
    /// The holders and the number of waiters ahead, as last reported by the server.
    var contention: Contention

    package var claim: LockClaim { claimant.claim }
}

/// The server's statement that a claim holds its lock.
package struct ServerGrant: Sendable {
    package let token: FencingToken
    /// When the last confirmed request was sent. The client counts the lease from here.
    package let confirmed: LeaseClock.Instant
    /// Whether no other claim wanted the lock, which allows a faster release.
    package let isUncontended: Bool
    /// Whether the server has checked this client's conditions for the grant. It has not if another client's release
    /// has handed the lock over.
    package var isChecked = false
    /// The latest deadline of the lease, if the store knows an earlier one than `confirmed` gives.
    package var limit: LeaseClock.Instant?

    package init(token: FencingToken, confirmed: LeaseClock.Instant, isUncontended: Bool = false) {
        (self.token, self.confirmed, self.isUncontended) = (token, confirmed, isUncontended)
    }
}
