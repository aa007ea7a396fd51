extension LockService {
    /// How long operations retry while the store is away.
    package var outages: OutagePolicy { keeper.outages }

    /// How long a caller waits that may wait for `timeout`; for ever if that is `nil`.
    package func waitLimit(timeout: Duration?) -> WaitLimit {
        guard let timeout else { return .unlimited }
        return timeout > .zero ? .until(store.clock.now.advanced(by: timeout)) : .none
    }

    /// How long a caller waits that may wait until `deadline`.
    func waitLimit(until deadline: LeaseClock.Instant) -> WaitLimit {
        deadline > store.clock.now ? .until(deadline) : .none
    }
}
