extension LockStatus {
    /// Whether the holders in a store's status hold resources of a pool: they are entries, or hold a resource's lock.
    package var showsHeldResources: Bool {
        guard let resource = PoolLayout(ofPart: name)?.resource(of: name) else { return hasPoolEntries }
        let isLaneOrOffers = resource.bytes.first == UInt8(ascii: ",")
        return !isLaneOrOffers && !holders.isEmpty
    }
}
