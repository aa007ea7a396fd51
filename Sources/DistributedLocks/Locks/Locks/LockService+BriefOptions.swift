extension LockService {
    /// For claims that no user works under. After a crash they last no longer than any dead waiter.
    func briefOptions(ttl: Duration? = nil, label: String) -> LockOptions {
        var ttl = min(ttl ?? configuration.ttl, .seconds(15))
        if case .expiring(let range) = capabilities.lifetime { ttl = min(max(ttl, range.lowerBound), range.upperBound) }
        return LockOptions(ttl: ttl, label: label)
    }
}
