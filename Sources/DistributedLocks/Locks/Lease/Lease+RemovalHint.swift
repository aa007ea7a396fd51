extension Lease {
    /// The probable cause of a recent ``LossReason/removed``, if the store knows one.
    package var removalHint: String? {
        guard keeper.facets?.hasReconnected(within: record.ttl) == true else { return nil }
        return "the connection is new, so the server may have lost data in a restart or failover"
    }
}
