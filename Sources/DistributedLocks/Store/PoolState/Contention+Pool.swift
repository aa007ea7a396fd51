// Converts what a store reports about a pool's queue lock into what users are told about the pool. The holder of that
// lock holds no resource: it is only the first waiter. So it is counted among the waiters ahead, and is not shown as a
// holder.

extension Contention {
    /// The pseudo-holders that stand for a store's reason to grant nothing, such as another program's key. They have a
    /// label, but no process.
    private var barriers: [Holder] {
        holders.filter { $0.label != nil && $0.host == nil && $0.processID == nil && $0.waitingSince == nil }
    }

    /// This contention on a pool's queue lock, as a contention on the pool.
    func asPoolQueue(on capabilities: StoreCapabilities) -> Contention {
        // Stores with `supportsNext` can pause a queue while it has no holder, but always name a holder if there is
        // one. Other stores never pause a queue, so a claim that waits there is behind a holder.
        let hasFirstWaiter = holders.count > barriers.count || !capabilities.supportsNext
        return Contention(holders: barriers, ahead: ahead.map { hasFirstWaiter ? $0 + 1 : $0 })
    }
}
