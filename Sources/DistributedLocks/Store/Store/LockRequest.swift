/// A request for a lock, which the core sends to a store.
public struct LockRequest: Sendable {
    /// The claim.
    public let claim: LockClaim
    /// The requesting client, as other clients see it in a status or while they wait.
    public var holder: Holder { requester.holder }
    package var requester: Requester
    /// The requested time to live. Stores whose leases do not expire ignore it.
    public let ttl: Duration
    /// How long to wait.
    public let waitLimit: WaitLimit
    /// Called by the store, at most once, as soon as the request is queued, with the contention at that moment. Stores
    /// without a queue do not call it.
    public let onQueued: (@Sendable (Contention) -> Void)?
    /// Whether the work under the lock begins some time after the grant, as that of a command does. A store may take a
    /// moment longer then to make sure of the grant.
    package var beginsLater = false
    /// Raised when the service closes, and keeps the store open for its bodies; see ``StoreFacets/isInterruptible``.
    package var interruption: Interruption
    /// The place that it shares with earlier and later requests.
    package var place: KeptPlace?
    /// Whether the claim is that of a detached lease.
    var isAttached = false
    /// Whether it also stays in the store when its lease ends in this process.
    var isBorrowed = false
    /// Its place in a run, if it is part of one; see ``RequestTurn``.
    package var turn: (any RequestTurn)?

    /// Makes a request.
    public init(
        claim: LockClaim,
        holder: Holder,
        ttl: Duration,
        waitLimit: WaitLimit,
        onQueued: (@Sendable (Contention) -> Void)? = nil
    ) {
        self.init(
            claim,
            by: Requester(holder),
            ttl: ttl,
            waitLimit: waitLimit,
            interruption: .never,
            onQueued: onQueued
        )
    }

    init(
        _ claim: LockClaim,
        by requester: Requester,
        ttl: Duration,
        waitLimit: WaitLimit,
        interruption: Interruption,
        onQueued: (@Sendable (Contention) -> Void)?
    ) {
        self.claim = claim
        self.requester = requester
        self.interruption = interruption
        self.ttl = ttl
        self.waitLimit = waitLimit
        self.onQueued = onQueued
    }
}
