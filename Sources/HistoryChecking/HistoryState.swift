import DistributedLocks

/// A request without an answer.
struct OpenRequest: Sendable {
    let process: String
    let name: String
    let mode: LockMode
    let wait: LockEvent.Wait
    let time: Duration
    /// Its place among all requests, in the order in which they were asked for.
    var number = 0
    /// How many requests had been made when the store reported that this one is queued; `nil` before that.
    var queuedAfter: Int?
    /// The largest token of the holders that had ended when it was made.
    var endedBefore: FencingToken?
}

/// A granted request.
struct HeldRequest: Sendable {
    let process: String
    let name: String
    var mode: LockMode
    var token: FencingToken?
    /// Whether the user relies on the lock.
    var isRelied = true
}

/// The state of one name.
struct NameState: Sendable {
    /// The requests that users rely on.
    var holders: [LockEvent.RequestID] = []
    /// When the last holder ceased to rely on the name.
    var vacated = Duration.zero
    /// The largest token of each mode.
    var largestByMode: [LockMode.Kind: FencingToken] = [:]
    /// The largest token.
    var largest: FencingToken? { largestByMode.values.max() }
    /// The largest token of the holders that no longer rely on the name.
    var largestEnded: FencingToken?
    /// The tokens that were taken from their holders on purpose.
    var revoked: Set<FencingToken> = []
}
