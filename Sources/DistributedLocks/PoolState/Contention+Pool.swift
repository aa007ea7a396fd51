extension Contention {
    /// The holders that are no clients, but a store's reason to grant nothing, such as a restart grace.
    private var barriers: [Holder] {
        holders.filter { $0.label != nil && $0.host == nil && $0.processID == nil && $0.waitingSince == nil }
    }

    /// The contention of a pool's queue as that of the pool: a client that holds the queue is one more waiter.
    func asPoolQueue(on capabilities: StoreCapabilities) -> Contention {
        // The stores with places always name the holder. On the others a queue never pauses, so it has one.
        let hasFirstWaiter = holders.count > barriers.count || !capabilities.supportsNext
        return Contention(holders: barriers, ahead: ahead.map { hasFirstWaiter ? $0 + 1 : $0 })
    }
}
