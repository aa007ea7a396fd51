extension LockStatus {
    /// Whether this raw status of a store shows resources of a pool in use. That is so for the pool's own name if it
    /// has entries (a shared claim for each held resource), and for a lock `POOL:pool:RESOURCE` if it has a holder.
    ///
    /// The waiters of a pool watch such holders, and do not queue behind them. The PostgreSQL client therefore
    /// remembers these statuses, so that the server can check whether it has lost the holders.
    package var showsHeldResources: Bool {
        guard let resource = PoolLayout(ofPart: name)?.resource(of: name) else { return hasPoolEntries }
        // The helper locks of a pool have a comma in place of a resource, which no resource name contains.
        let isLaneOrOffers = resource.bytes.first == UInt8(ascii: ",")
        return !isLaneOrOffers && !holders.isEmpty
    }
}
