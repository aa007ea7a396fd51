import DistributedLocks

/// What a waiter has last seen of the holders ahead of it. If the server forgets them, the waiter reminds it.
struct SeenHolders: Sendable {
    /// What was left of their longest lease.
    let longestLease: Duration?
    /// A token that the name has reached.
    let token: FencingToken?
}

extension SeenHolders {
    init(_ holders: [LockStatus.Participant]) {
        self.init(longestLease: holders.compactMap(\.remaining).max(), token: holders.compactMap(\.token).max())
    }
}
