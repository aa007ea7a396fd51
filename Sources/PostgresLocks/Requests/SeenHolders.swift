import DistributedLocks

/// What a waiter last saw of the holders of its lock.
///
/// A restore or a failover can make the server forget a holder that still runs. The waiter sends these values with its
/// next request, so that the server can detect the loss, and keep the lock blocked until that lease has ended.
struct SeenHolders: Sendable {
    /// The longest remaining lease among the holders.
    let longestLease: Duration?
    /// A fencing token that the lock has reached. If the server's last token is lower, it has lost a grant.
    let token: FencingToken?
}

extension SeenHolders {
    init(_ holders: [LockStatus.Participant]) {
        self.init(longestLease: holders.compactMap(\.remaining).max(), token: holders.compactMap(\.token).max())
    }
}
