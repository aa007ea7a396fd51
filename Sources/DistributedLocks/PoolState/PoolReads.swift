/// The readings of pools that the requests of one service share. A burst of requests would otherwise read and parse all
/// entries once for each, and the renewals of other locks would wait behind those replies.
struct PoolReads: Sendable {
    /// More than one, so that a request that just misses a read need not wait for its end.
    private static let limit = 4

    let views = SharedReads<PoolView>(atATime: limit)
    /// The holders of a pool, for an error.
    let holders = SharedReads<[Holder]>(atATime: limit)
    /// Whether a claim waits for the lock of a resource.
    let awaited = SharedReads<Bool>(atATime: limit)
}
