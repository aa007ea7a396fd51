/// When the renewals of a lease go out.
struct RenewalPace: Hashable, Sendable {
    /// From one confirmed renewal to the next: a third of the lease, less up to a tenth of jitter.
    private(set) var interval: Duration
    /// From a failed attempt to the next.
    let retry: Duration
    /// How much earlier a renewal may go out in order to travel together with others.
    let slack: Duration

    /// The pace for a lease of `ttl`, without jitter.
    init(ttl: Duration) {
        interval = ttl / 3
        retry = max(.milliseconds(10), ttl / 30)
        slack = ttl / 150
    }

    /// The same pace with jitter.
    func jittered(_ random: RandomSource) -> RenewalPace {
        // In steps of 1/1,024 of the interval, without a division.
        let steps = Int128((random.next() >> 32) * 103 >> 32)
        var pace = self
        pace.interval = Duration(attoseconds: interval.attoseconds - (interval.attoseconds >> 10) * steps)
        return pace
    }

    /// The time of the next renewal of a lease that was confirmed until `deadline`, as known since `now`.
    ///
    /// That is one interval later; sooner if the confirmation took long (a grant that waited in a queue, a slow
    /// answer), so that there is time for more than one attempt.
    func next(after now: LeaseClock.Instant, deadline: LeaseClock.Instant) -> LeaseClock.Instant {
        let latest = deadline.advanced(by: .zero - interval - interval)
        return max(now.advanced(by: retry), min(now.advanced(by: interval), latest))
    }
}

extension StoreCapabilities.Lifetime {
    /// The time to live by which renewals are paced. A confirmed session is valid for at least a third of its timeout.
    func renewed(_ ttl: Duration) -> Duration {
        if case .session(let timeout) = self { timeout / 3 } else { ttl }
    }
}
