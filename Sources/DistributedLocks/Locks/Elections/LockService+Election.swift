extension LockService {
    /// The election of one leader among all processes that campaign for a name.
    ///
    /// - Parameters:
    ///   - name: The name of the election, and of its exclusive lock.
    ///   - value: The text that others see when this process leads or campaigns, for example its address; up to
    ///     ``StoreCapabilities/maximumLabelLength`` bytes.
    ///   - ttl: How long the others wait for a leader that has gone silent, if leases of the store expire;
    ///     ``LockConfiguration/ttl`` by default.
    /// - Returns: The election, to campaign in or to observe.
    /// - Throws: ``LockError/invalid(_:)`` for a bad name.
    public func election(_ name: String, value: String? = nil, ttl: Duration? = nil) throws(LockError) -> Election {
        election(try LockName(name), value: value, ttl: ttl)
    }

    /// The election of one leader among all processes that campaign for a name.
    public func election(_ name: LockName, value: String? = nil, ttl: Duration? = nil) -> Election {
        Election(lock: lock(name, options: LockOptions(ttl: ttl, label: value)))
    }
}
