/// The readings of pools that the requests of one service share. A burst of requests would otherwise read and parse all
/// entries once for each, and the renewals of other locks would wait behind those replies.
struct PoolReads: Sendable {
    /// For waiters that look for room. One that just misses a read need not wait for its end. Their lists fit into a
    /// label, so the replies are short.
    let viewsOfWaiters = SharedReads<PoolView>(atATime: 4)
    /// Whether a claim waits for the lock of a resource.
    let awaited = SharedReads<Bool>(atATime: 4)
    /// For requests that do not wait. These replies can list thousands of entries.
    let viewsOfTries = SharedReads<PoolView>(atATime: 1)
    /// The holders of a pool, for an error.
    let holders = SharedReads<[Holder]>(atATime: 1)
}
